// What is looked at, as a part of the address: #step=1893&tab=State. So it can be sent to somebody, be it of a file or served,
// and gone back from.

import {kinds} from "./trace.js";
import {duration, grouped, shown} from "./text.js";

const settled = 250; // milliseconds: browsers bound how often an address changes, and who steps fast wants no hundred of them

// follow keeps the address as the active run is looked at, {run, view, search, panel}, and the other way round. Of an address
// that makes no sense it tells what is wrong; "" for nothing.
export function follow(runs, active, tell) {
	let now = describe(active()), start = now, due = 0, told = "";
	const say = wrong => { if (wrong !== told) tell(told = wrong); }; // which leaves alone what others have told
	const write = () => {
		const then = describe(active()), chosen = text => text.replace(/&view=[^&]*/, "");
		if (then === now) return;
		const on = chosen(then) !== chosen(now); // where one only looks elsewhere there is nothing to go back to
		now = then;
		history[on ? "pushState" : "replaceState"](null, "", "#" + now);
		say("");
	};
	const read = () => {
		say(apply(runs, active, location.hash === "" ? start : location.hash.slice(1)));
		now = describe(active());
		clearTimeout(due);
	};
	if (location.hash !== "") read();
	addEventListener("popstate", read);
	for (const {view} of runs) view.on("opened", () => { // nobody has looked elsewhere
		clearTimeout(due);
		start = now = describe(active());
	});
	for (const {view} of runs) view.on("select window filter hits tab", () => {
		clearTimeout(due);
		due = setTimeout(write, settled);
	});
}

// describe is what the address says of a run.
function describe({run, view, panel}) {
	const said = new URLSearchParams(), say = (name, value) => { if (value) said.set(name, value); };
	say("run", view.pair && view.pair.n + 1);
	say("step", view.selected >= 0 && view.selected + run.first);
	say("tab", panel.name());
	say("search", view.query.text);
	say("kind", view.kind);
	say("node", view.node);
	const {from, to} = view, digits = Math.min(9, Math.max(0, Math.ceil(12 - Math.log10(to - from)))), seconds = ns => (ns / 1e9).toFixed(digits) + "s";
	say("view", view.axis === "time" ? `${seconds(from)}..${seconds(to)}` : `${Math.round(from) + run.first}..${Math.round(to) + run.first}`);
	return said.toString();
}

// apply looks at what an address says, and returns what is wrong with it.
function apply(runs, active, address) {
	const said = new URLSearchParams(address), wrong = [], n = Number(said.get("run") ?? 1);
	if (runs[n - 1]?.view.pair) runs[n - 1].view.pair.activate(n - 1);
	const {run, view, search, panel} = active(), last = run.first + run.indexed - 1;
	search.look(said.get("search") ?? "");
	const kind = said.get("kind") ?? "", node = Number(said.get("node") ?? 0);
	if (kind !== "" && !kinds.includes(kind.split(" ")[0])) wrong.push(`#kind=${kind} is not a kind of step`);
	else if (node !== 0 && !run.byID.has(node)) wrong.push(`#node=${said.get("node")} is not a node number`);
	else view.filter(kind, node);
	if (said.has("tab") && !panel.open(said.get("tab"))) wrong.push(`#tab=${said.get("tab")} is not a tab`);
	const [a, b] = (said.get("view") ?? "").split("..");
	if (said.has("view")) {
		const steps = /^-?\d+$/.test(a) && /^-?\d+$/.test(b), ends = [a, b ?? ""].map(text => steps ? Number(text) - run.first : /^-/.test(text) ? -duration(text.slice(1)) : duration(text));
		if (ends[0] < ends[1] && Number.isFinite(ends[1])) {
			view.setAxis(steps ? "steps" : "time");
			view.look(...ends);
		} else wrong.push(`#view=${said.get("view")} is not a valid range: write 1.5s..2s, or 100..200 for steps`);
	}
	const step = said.get("step");
	if (step !== null && (!/^\d+$/.test(step) || step < run.first || step > last)) wrong.push(`#step=${step} is out of range: this page has steps ${grouped(run.first)} to ${grouped(last)}`);
	else if (step !== null) {
		view.select(Number(step) - run.first, false);
		if (!said.has("view")) view.around(view.selected);
	}
	return shown(wrong.join("; "), 400) + (wrong.length > 0 ? "." : "");
}
