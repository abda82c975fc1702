// The chance of the failure over time, measured by branching the run: see internal/search/chance.

import {el, time, grouped, count, shown} from "./text.js";

const namespace = "http://www.w3.org/2000/svg";

function shape(name, attributes, ...children) {
	const node = document.createElementNS(namespace, name);
	for (const [key, value] of Object.entries(attributes)) node.setAttribute(key, value);
	node.append(...children);
	return node;
}

// chart draws about.chance. Coordinates are percentages, so that it fits any width without scaling its text or its dots.
export function chart(view) {
	const {points, jump, runs, end_ns: end} = view.about.chance;
	const x = at => `${100 * at / Math.max(end, 1)}%`, rate = p => p.runs > 0 ? p.failed / p.runs : 1, y = p => `${100 - 100 * rate(p)}%`;
	const select = step => view.select(Math.max(0, step - view.run.first));
	const line = (kind, x1, y1, x2, y2) => shape("line", {class: kind, x1, y1, x2, y2});
	const plot = shape("svg", {role: "img", "aria-label": `the chance of the failure from 0s to ${time(end)}`},
		...["0%", "50%", "100%"].map(level => line("grid", "0%", level, "100%", level)));
	if (jump) plot.append(
		shape("rect", {class: "span", x: x(jump.from_ns), y: 0, width: x(jump.at_ns - jump.from_ns), height: "100%"}),
		line("jump", x(jump.at_ns), "0%", x(jump.at_ns), "100%"));
	const all = [...points, {at_ns: end, runs: 0}];
	for (const [i, p] of points.entries()) {
		const next = all[i + 1];
		plot.append(line("curve", x(p.at_ns), y(p), x(next.at_ns), y(p)), line("curve", x(next.at_ns), y(p), x(next.at_ns), y(next)));
	}
	for (const p of points) {
		const dot = shape("circle", {cx: x(p.at_ns), cy: y(p), r: 4},
			shape("title", {}, `after step ${grouped(p.step)}, at ${time(p.at_ns)}: ${p.failed} of ${p.runs} fail`));
		dot.addEventListener("click", () => select(p.step));
		plot.append(dot);
	}
	const labels = (kind, ...texts) => el("div", {class: kind, "aria-hidden": "true"}, ...texts.map(t => el("span", {}, t)));
	return el("section", {class: "chance"}, el("h3", {}, "When the run became doomed"),
		el("p", {}, ...jump
			? [shown(jump.text, 400), " ", el("button", {type: "button", class: "link", click: () => select(jump.step)}, `Go to step ${grouped(jump.step)}`)]
			: ["No single moment decides it: early branches fail about as often as late ones."]),
		el("div", {class: "plot"}, labels("rates", "100%", "50%", "0%"), plot, labels("times", time(0), time(end / 2), time(end))),
		el("p", {class: "quiet"}, `${count(runs, "run")} repeat this one up to a dot, and continue with other random draws and faults. The height is the share that fail in the same way.`));
}

// openAtJump selects the step at which the chance jumps and looks at it. It is false if there is no such step on the page.
export function openAtJump(view) {
	const i = (view.about.chance?.jump?.step ?? NaN) - view.run.first;
	if (!(i >= 0 && i < view.run.indexed)) return false;
	view.select(i, false);
	view.around(i);
	view.emit("opened");
	return true;
}
