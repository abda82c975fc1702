// What each node's state was after a step, as far as the trace tells: the changes from the start on, applied.

import {Job} from "./tasks.js";
import {elements, unfolding} from "./unfold.js";
import {el, shown, clean, grouped, count} from "./text.js";

const mostEntries = 400000; // in all snapshots

// States gives the state at a step. It keeps a snapshot at the start of frames, so that a step costs one frame; where
// snapshots become many, every second is dropped.
class States {
	constructor(trace, run) {
		this.trace = trace;
		this.run = run;
		this.snapshots = new Map([[0, new Map()]]); // by frame: by place: NodeState
		this.every = 1;
		this.entries = 0;
	}

	// at is the state after step n: a Map of NodeState by place, and what n changed.
	async at(n, pause, progress) {
		const {trace} = this, frame = trace.frameOf(n);
		let from = frame;
		while (!this.snapshots.has(from)) from--;
		let state = this.snapshots.get(from);
		for (let f = from; f <= frame; f++) {
			state = await this.apply(state, f, n);
			if (f < frame) {
				this.keep(f + 1, state);
				progress((f + 1 - from) / (frame + 1 - from));
				await pause();
			}
		}
		return state;
	}

	// apply makes a new state of one at the start of frame f, up to step n.
	async apply(before, f, n) {
		const state = new Map(before), fresh = new Set(), {run, trace} = this;
		let step = 0, group = [];
		const flush = () => {
			if (group.length === 0) return;
			const p = run.place[step - run.first];
			if (!fresh.has(p)) {
				fresh.add(p);
				state.set(p, new NodeState(state.get(p)));
			}
			state.get(p).change(group);
			group = [];
		};
		await trace.changes(f, (m, c) => {
			if (m > n) return;
			if (m !== step) { flush(); step = m; }
			group.push(c);
		});
		flush();
		this.fresh = fresh;
		return state;
	}

	keep(f, state) {
		if (f % this.every !== 0 || this.snapshots.has(f)) return;
		this.snapshots.set(f, state);
		for (const p of this.fresh) this.entries += state.get(p).size();
		while (this.entries > mostEntries && this.snapshots.size > 2) {
			this.every *= 2;
			for (const k of this.snapshots.keys()) if (k % this.every !== 0) this.snapshots.delete(k);
			this.entries /= 2;
		}
	}
}

// NodeState is the state of one node: values by path. A map or slice that was told as a whole has its elements apart.
class NodeState {
	constructor(other) {
		this.fields = new Map(other ? other.fields : undefined); // path: {text, items}; a field is never changed, but replaced
	}

	size() { return this.fields.size; }

	// change applies the changes of one step.
	change(list) {
		const gone = new Map(); // by path: how many elements of a slice went from its front
		for (const c of list) {
			const bracket = c.path.endsWith("]") ? c.path.indexOf("[") : -1;
			if (bracket < 0) {
				this.set(c.path, c.to);
				continue;
			}
			const path = c.path.slice(0, bracket), key = c.path.slice(bracket + 1, -1);
			if (c.to === "" && key === String(gone.get(path) ?? 0) && !this.fields.get(path)?.map) gone.set(path, (gone.get(path) ?? 0) + 1);
			const field = this.fields.get(path) ?? {text: "", items: new Map(), map: false};
			const items = new Map(field.items ?? []);
			if (c.to === "") items.delete(key); else items.set(key, c.to);
			this.fields.set(path, {text: field.items ? "" : field.text, items, map: field.map});
		}
		for (const [path, n] of gone) { // a queue that moved up
			const field = this.fields.get(path), items = new Map();
			for (const [key, value] of field.items) items.set(String(Number(key) - n), value);
			this.fields.set(path, {text: "", items, map: false});
		}
	}

	set(path, text) {
		const had = this.fields.get(path);
		if (had?.struct || /\{…\}$/.test(text)) { // a pointer that leads elsewhere: what it led to is forgotten
			for (const p of this.fields.keys()) if (p.startsWith(path + ".")) this.fields.delete(p);
		}
		if (text === "") { this.fields.delete(path); return; }
		this.fields.set(path, {text, items: elements(text), map: text.startsWith("{"), struct: /\{…\}$/.test(text)});
	}
}

// mount shows the states of all nodes at the chosen step: what it changed first.
export function mount(root, trace, view) {
	const {run} = view, states = new States(trace, run), job = new Job();
	const told = el("p", {class: "quiet", role: "status"}), box = el("div", {class: "states"});
	const field = el("input", {type: "search", placeholder: "Find in states", "aria-label": "Find in states: a field or a value", spellcheck: "false", autocomplete: "off", input: () => draw()});
	root.append(el("div", {class: "bar"}, told, field), box);
	const open = new Map(); // by place, once somebody has opened or closed it
	let drawn = -1, state = new Map(), changes = [];
	const draw = () => {
		const i = drawn, here = run.place[i], find = field.value.trim().toLowerCase();
		const order = [...run.order].sort((a, b) => (b === here) - (a === here)); // sorting is stable
		const nodes = order.slice(0, 400).map(p => {
			const of = run.places[p], life = run.lifeAt(p, i), role = run.roleAt(p, i);
			const list = rows(state.get(p), p === here ? changes : [], find);
			if (find !== "" && list.length === 0) return null;
			const summary = el("summary", {}, el("b", {}, shown(of.name, 40)), el("span", {class: "quiet"}, " ", life ? life.state === "up" ? shown(role || "up", 30) : life.state : "not started yet", life && life.life > 1 ? `, incarnation ${life.life}` : ""), p === here ? el("em", {}, " this step") : "");
			const details = el("details", {class: p === here ? "here" : ""}, summary);
			const fill = () => {
				if (details.children.length > 1) return;
				details.append(list.length > 0 ? el("table", {}, el("tbody", {}, ...list.map(row => row()))) : el("p", {class: "quiet"}, "Its state has not changed since it started, or is not recorded."));
			};
			details.addEventListener("toggle", () => { if (details.open) fill(); });
			summary.addEventListener("click", () => open.set(p, !details.open));
			if (find !== "" || (open.get(p) ?? (p === here || run.places.length <= 8))) { details.open = true; fill(); }
			return details;
		}).filter(e => e !== null);
		box.replaceChildren(...nodes);
		const by = run.handler(i), what = changes.length > 0 ? `changed ${count(changes.length, "value")}` : "changed nothing";
		told.textContent = `After step ${grouped(i + run.first)}, ${by === i ? "which" : `whose handler, step ${grouped(by + run.first)},`} ${what}.` + (find !== "" && nodes.length === 0 ? " No state matches." : "") + (order.length > 400 ? ` 400 of ${grouped(order.length)} nodes.` : "");
		box.dataset.step = i + run.first;
	};
	const show = async () => {
		const i = view.selected;
		if (root.hidden || i < 0 || drawn === i) return;
		await job.start(async (pause, alive) => {
			const n = i + run.first, then = await states.at(n, pause, part => { told.textContent = `Reading state changes up to step ${grouped(n)}: ${Math.round(100 * part)} %`; });
			const by = run.handler(i) + run.first, steps = await trace.steps(trace.frameOf(by), pause);
			if (!alive()) return;
			drawn = i;
			state = then;
			changes = steps[by - trace.frames[trace.frameOf(by)].first].changes;
			draw();
		});
	};
	view.on("select", show);
	return {show};
}

// rows are those of a node's fields that have a text in them, each as a function that makes it: what has changed comes first.
function rows(node, changes, find) {
	const has = text => find === "" || text.toLowerCase().includes(find), list = [];
	for (const [path, field] of node?.fields ?? []) {
		const value = field.items ? (field.map ? "{" : "[") + [...field.items].map(([k, v]) => field.map ? k + ":" + v : v).join(" ") + (field.map ? "}" : "]") : field.text;
		const news = changes.filter(c => c.path === path || c.path.startsWith(path + "["));
		if (has(path) || has(value)) list.push({path, news, make: () => unfolding(value, path, has(path) ? "" : find)});
	}
	for (const c of changes) if (c.to === "" && !c.path.endsWith("]") && (has(c.path) || has(c.from))) list.push({path: c.path, news: [c], make: () => ["gone"]});
	list.sort((a, b) => (b.news.length > 0) - (a.news.length > 0) || (a.path < b.path ? -1 : a.path > b.path ? 1 : 0));
	return list.map(({path, news, make}) => () => el("tr", {class: news.length > 0 ? "news" : ""}, el("th", {scope: "row"}, clean(path)), el("td", {}, el("span", {class: "now"}, ...make()), ...news.map(c => was(c, path)))));
}

// was tells what a value was before.
function was(c, path) {
	if (c.path === path) return el("small", {}, "was ", ...c.from === "" ? ["nothing"] : unfolding(c.from, path));
	return el("small", {}, clean(c.path.slice(path.length)), ": ", ...c.from === "" ? ["nothing"] : unfolding(c.from, path), " → ", ...c.to === "" ? ["gone"] : unfolding(c.to, path));
}
