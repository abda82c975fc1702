// The merged output of real programs, with faults, crashes, starts and exits between the lines, as the logs command prints it.
// Choosing a line selects its step in the diagram, and selecting a step brings its lines into sight.

import {List} from "./list.js";
import {Job} from "./tasks.js";
import {levelNames, levelOf, fromTrace, trimTime} from "./loglevel.js";
import {el, time, grouped, count, shown, narrow} from "./text.js";

const mostLines = 1e6;

export function mount(root, trace, view) {
	const {run} = view;
	const all = []; // {i, node, kind, level, text, routine}: i is the step's index, and kind "" for output
	let lines = [], chosen = -1, loading = false, loaded = false;

	const node = el("select", {"aria-label": "output of node", change: () => refilter()}, el("option", {value: 0}, "all nodes"));
	const level = el("select", {"aria-label": "least level", change: () => refilter()},
		...levelNames.map((name, n) => el("option", {value: n}, n === 0 ? "all levels" : n === levelNames.length - 1 ? name : name + " and above")));
	const pattern = el("input", {type: "search", placeholder: "Filter lines", "aria-label": "filter lines by a regular expression", spellcheck: "false", autocomplete: "off", input: () => refilter()});
	const inWindow = el("input", {type: "checkbox", name: "window", change: () => refilter()});
	const files = el("input", {type: "checkbox", name: "files", change: () => refilter()});
	const told = el("span", {class: "quiet", role: "status"});
	root.append(el("div", {class: "bar output"}, node, level, pattern, el("label", {}, inWindow, " only the diagram's range"), el("label", {}, files, " file operations"), told));

	const list = new List(root, "output of the programs", () => narrow.matches ? 3.9 : 1.5, {
		length: () => lines.length,
		fill: (row, k) => fillLine(row, view, lines[k]),
		pick: k => {
			chosen = k;
			view.select(lines[k].i);
			list.bring(chosen);
		},
		chosen: () => chosen,
	});

	// follow chooses the selected step's first line, or else the last line before it.
	const follow = () => {
		if (root.hidden) return;
		if (lines[chosen]?.i !== view.selected) {
			const k = lines.findIndex(l => l.i >= view.selected);
			chosen = k < 0 ? lines.length - 1 : lines[k].i === view.selected ? k : k - 1;
		}
		list.bring(Math.max(chosen, 0));
	};

	const refilter = () => {
		const before = lines[chosen], id = Number(node.value), least = Number(level.value), matches = matcher(pattern.value);
		lines = all.filter(l => {
			if (id !== 0 && l.node !== id && l.kind !== "fault") return false;
			if (inWindow.checked && !(view.coordinate(l.i) >= view.from && view.coordinate(l.i) <= view.to)) return false;
			if (l.kind === "") return l.level >= least && matches(l.text);
			return !l.routine || files.checked && matches(l.text);
		});
		chosen = lines.indexOf(before);
		told.textContent = !loaded ? "reading…" : count(lines.filter(l => l.kind === "").length, "line") + (all.length >= mostLines ? ", of the first million" : "");
		follow();
	};

	const load = () => {
		if (loading || !run.complete) return;
		loading = true;
		node.append(...run.order.slice(0, 2000).map(p => el("option", {value: run.places[p].id}, shown(run.places[p].name, 60))));
		new Job().start(async pause => {
			for (let f = 0; f < trace.frames.length && all.length < mostLines; f++) {
				const steps = trace.known(f) ?? await trace.read(f, pause), start = trace.frames[f].first - run.first;
				steps.forEach((step, j) => collect(all, run, start + j, step, view.programEvents[run.first + start + j]));
				await pause();
			}
			loaded = true;
			refilter();
		}).catch(e => view.failed?.(e));
	};

	view.on("progress", load);
	view.on("select", follow);
	view.on("window", () => { if (inWindow.checked) refilter(); });
	refilter();
	load();
	return {show: follow};
}

// matcher takes a text that is no regular expression, as while one is being typed, literally.
function matcher(text) {
	try {
		const pattern = new RegExp(text, "i");
		return line => pattern.test(line);
	} catch {
		return line => line.toLowerCase().includes(text.toLowerCase());
	}
}

// collect adds the lines of a step. Its last argument is a pageStep of package report.
function collect(all, run, i, step, {kind, text, trouble = []} = {}) {
	if (kind) all.push({i, node: run.columns.node[i], kind, level: 0, text});
	for (const [k, l] of step.logs.entries()) {
		const text = l.disk ? l.text : fromTrace(l.text);
		all.push({i, node: l.node, kind: l.disk ? "disk" : "", level: l.disk ? 0 : levelOf(text), text, routine: l.disk && !trouble.includes(k)});
	}
}

const marks = {disk: "sync", start: "boot", exit: "fact"}; // the kind of step whose mark a line has, if not its own

function fillLine(row, {run, trace}, {i, node, kind, level, text, routine}) {
	const display = text => shown(text.replaceAll("\t", "  "), 1100);
	row.className = `row line ${kind === "" ? "l-" + levelNames[level] : routine ? "dim" : "event"}`;
	row.title = display(text);
	row.replaceChildren(
		el("span", {class: "n"}, grouped(i + run.first)),
		el("span", {class: "at"}, time(run.columns.at[i])),
		el("span", {class: "node"}, kind === "fault" ? "–" : shown(trace.name(node), 24)),
		el("span", {class: kind === "" ? "level" : "kind k-" + (marks[kind] ?? kind)}, kind || levelNames[level]),
		el("span", {class: "what"}, display(trimTime(text))));
}
