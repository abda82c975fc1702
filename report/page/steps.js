// Lists of steps: all of them or what a search has found, by kinds; and the causal past.

import {K} from "./run.js";
import {kinds} from "./trace.js";
import {List} from "./list.js";
import {origin} from "./origin.js";
import {el, time, grouped, count, shown, changeText, narrow} from "./text.js";

// mount lists the steps that a search has found, or all; of one node and of one kind, if these are chosen.
export function mount(root, trace, view) {
	const {run} = view;
	const choice = el("select", {"aria-label": "steps of node", change: () => view.filter(view.kind, Number(choice.value))});
	const told = el("span", {class: "quiet", role: "status"}), from = el("div", {class: "origin"});
	const menu = el("div", {class: "kinds", role: "group", "aria-label": "kinds of steps"}), box = el("div", {class: "listed"});
	let items = null, made = "", wanted = "", options = 0; // items: indexes; null for all steps
	root.append(el("div", {class: "bar"}, el("label", {}, "steps of ", choice), told), from, el("div", {class: "sorted"}, menu, box));
	const list = new List(box, "steps", () => narrow.matches ? 3 : 1.9, {
		length: () => items?.length ?? run.indexed,
		fill: (e, k) => fillStep(e, view, items ? items[k] : k, false),
		pick: k => view.select(items ? items[k] : k),
		chosen: () => items ? items.indexOf(view.selected) : view.selected,
	});
	const draw = () => {
		if (root.hidden) return;
		const key = [run.indexed, view.query.text, view.hits.length, view.kind, view.node].join();
		if (made !== key) {
			made = key;
			const all = ofNode(view);
			items = view.kind === "" ? all : (all ?? Uint32Array.from({length: run.indexed}, (_, i) => i)).filter(isOf(run, view.kind));
			const held = menu.contains(document.activeElement) ? document.activeElement.dataset.kind : undefined;
			menu.replaceChildren(...choices(view, all));
			[...menu.children].find(b => b.dataset.kind === held)?.focus();
			from.replaceChildren(...origin(view));
			told.textContent = count(list.length(), "step") + (view.query.text === "" ? "" : ` with ${shown(view.query.text, 60)}`);
			if (options !== run.places.length) {
				options = run.places.length;
				choice.replaceChildren(el("option", {value: 0}, "all nodes"), ...run.order.slice(0, 2000).map(p => el("option", {value: run.places[p].id}, shown(run.places[p].name, 60))));
			}
			choice.value = view.node;
			const want = [view.query.text, view.kind, view.node].join();
			if (wanted !== want) list.go(0);
			wanted = want;
		}
		list.bring(list.chosen());
	};
	view.on("select progress hits filter", draw);
	view.on("texts look", () => {
		if (root.hidden) return;
		from.replaceChildren(...origin(view));
		list.draw();
	});
	return {show: draw};
}

// ofNode are the steps that are looked for, of the chosen node; null for all there are.
function ofNode({run, query, hits, node}) {
	const p = run.byID.get(node), found = query.text === "" ? null : Uint32Array.from(hits);
	if (p === undefined) return found;
	return found ? found.filter(i => run.place[i] === p) : run.places[p].steps.list.slice(0, run.places[p].steps.length);
}

// isOf tells whether steps are of a kind: "drop", "fact", or "fact Committed".
function isOf(run, kind) {
	const [name, fact] = kind.split(" "), k = kinds.indexOf(name), f = run.factNames.indexOf(fact);
	return i => run.columns.kind[i] === k && (fact === undefined || run.fact[i] === f);
}

// choices are the kinds of steps, facts by what they state, each with how many there are.
function choices(view, all) {
	const {run} = view, {kind} = run.columns, counts = new Uint32Array(kinds.length), facts = new Uint32Array(run.factNames.length);
	const length = all?.length ?? run.indexed;
	for (let n = 0; n < length; n++) {
		const i = all ? all[n] : n;
		counts[kind[i]]++;
		if (kind[i] === K.fact) facts[run.fact[i]]++;
	}
	const button = (key, text, n, look) => el("button", {type: "button", class: look, "data-kind": key, "aria-pressed": view.kind === key, click: () => view.filter(view.kind === key ? "" : key, view.node)}, el("span", {class: "kind k-" + key}, shown(text, 40)), el("small", {}, " " + grouped(n)));
	const list = [];
	for (const k of [K.fact, K.invoke, K.return, K.deliver, K.drop, K.timer, K.sync, K.boot, K.crash, K.pause, K.resume, K.fault]) {
		if (counts[k] === 0 && view.kind !== kinds[k]) continue;
		list.push(button(kinds[k], kinds[k], counts[k], ""));
		if (k !== K.fact) continue;
		const names = run.factNames.map((name, f) => ({name, n: facts[f]})).filter(({name, n}) => n > 0 || view.kind === "fact " + name);
		list.push(...names.sort((a, b) => a.name.localeCompare(b.name, "en")).map(({name, n}) => button("fact " + name, name, n, "part")));
	}
	return list;
}

// mountPast lists the causal past of the chosen step, the newest first.
export function mountPast(root, trace, view) {
	const {run} = view;
	const told = el("p", {class: "quiet"}), vector = el("p", {class: "vector", title: "Vector clock: the number of steps of each node in the causal past"});
	const box = el("input", {type: "checkbox", change: () => { only = box.checked; made = null; list.go(0); }});
	let only = false, made = null, items = new Uint32Array(0);
	root.append(el("div", {class: "bar"}, told, el("label", {title: "hides timers, syncs and messages that changed nothing"}, box, " only facts, operations and lifecycle events")), vector);
	const past = () => {
		if (made === view.cone) return items;
		made = view.cone;
		items = view.cone ? view.cone.list() : new Uint32Array(0);
		if (only) items = items.filter(i => [K.fact, K.invoke, K.return, K.boot, K.crash].includes(run.columns.kind[i]));
		return items;
	};
	const list = new List(root, "causal past, newest first", () => narrow.matches ? 4.2 : 3.1, {
		length: () => past().length,
		fill: (e, k) => fillStep(e, view, past()[past().length - 1 - k], true),
		pick: k => view.select(past()[past().length - 1 - k]),
		chosen: () => -1,
	});
	const tell = () => {
		if (view.selected < 0) { told.textContent = "No step is selected."; return; }
		const n = past().length, before = view.selected;
		told.textContent = `${only ? count(n, "such step") : count(n, "step")} of ${grouped(before)} before step ${grouped(view.selected + run.first)} could have influenced it.`;
		vector.replaceChildren(...run.order.filter(p => view.cone.known[p] > 0).slice(0, 60).map(p => el("span", {}, el("b", {}, shown(run.places[p].name, 20)), " " + grouped(view.cone.known[p]))));
	};
	view.on("select", () => { if (root.hidden) return; tell(); list.go(0); });
	view.on("texts", () => list.draw());
	tell();
	return {show() { tell(); list.go(0); }};
}

// fillStep fills the row of a step: what it is, and what it changed.
function fillStep(row, view, i, changes) {
	const {run, trace} = view, {columns} = run, texts = view.texts(i), kind = columns.kind[i];
	const peer = columns.peer[i] !== 0 ? shown(trace.name(columns.peer[i]), 24) + " " : "";
	const {query} = view, what = peer + (texts ? shown(changes ? texts.text : query.near(texts.text), 300) : "…");
	const life = kind === K.boot ? `incarnation ${columns.life[i]} ` : "";
	// A sync and a crash have no text of their own that names a file.
	const files = kind === K.sync || kind === K.crash ? texts?.logs.filter(l => l.disk).map(l => l.text).join("; ") : "";
	const parts = [
		el("span", {class: "n"}, grouped(i + run.first)),
		el("span", {class: "at"}, time(columns.at[i])),
		el("span", {class: "node"}, columns.node[i] === 0 ? "–" : shown(trace.name(columns.node[i]), 24)),
		el("span", {class: "kind k-" + (kinds[kind] ?? "other")}, (kinds[kind] ?? "?") + (run.again[i] ? " again" : "")),
		el("span", {class: "what"}, ...query.mark(files ? shown(files, 300) : life + what), ...(changes || !texts ? [] : beyond(query, texts))),
	];
	const changed = texts?.changes ?? [];
	if (changes) parts.push(el("span", {class: "changed"}, changed.length > 0 ? changed.slice(0, 8).map(c => shown(changeText(c), 160)).join(", ") + (changed.length > 8 ? ` and ${changed.length - 8} more` : "") : ""));
	row.replaceChildren(...parts);
	row.classList.toggle("two", changes);
	row.classList.toggle("dim", !changes && view.cone !== null && view.fading && !view.cone.has(i));
	row.title = changes || changed.length === 0 ? "" : shown(changed.map(changeText).join(", "), 600);
}

// beyond is what a query has found in what a step changed, if it is not in its text.
function beyond(query, {text, changes}) {
	if (query.marks === null || text.search(query.marks) >= 0) return [];
	const change = changes.map(changeText).find(c => c.search(query.marks) >= 0);
	return change === undefined ? [] : [" state: ", ...query.mark(shown(query.near(change), 200))];
}
