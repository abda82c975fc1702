// Where a value comes from: who had it first, what carried it, who states it, who has it.

import {K} from "./run.js";
import {kinds} from "./trace.js";
import {el, time, count, grouped, shown} from "./text.js";

// origin tells that of the value that is searched for, if it is one.
export function origin(view) {
	const {run, trace, query, hits} = view, {kind, at, node, peer} = run.columns;
	if (query.value === "" || hits.length === 0) return [];
	const sums = new Array(kinds.length).fill(0), first = new Map(); // the first step of each node
	for (const i of query.told) sums[kind[i]]++;
	for (const i of hits) {
		if (kind[i] !== K.drop && run.place[i] >= 0 && !first.has(run.place[i])) first.set(run.place[i], i);
	}
	const link = (i, text) => el("button", {type: "button", class: "link", title: `to step ${grouped(i + run.first)}`, click: () => view.select(i)}, text);
	const start = query.told[0] ?? hits[0], name = id => id === 0 ? "the world" : shown(trace.name(id), 40), text = view.texts(start)?.text;
	const from = kind[start] === K.deliver || kind[start] === K.drop ? peer[start] : node[start];
	const carried = sums[K.deliver] + sums[K.drop];
	const others = [[K.fact, "fact"], [K.invoke, "request"], [K.return, "answer"]].filter(([k]) => sums[k] > 0).map(([k, noun]) => count(sums[k], noun));
	const reached = [...first].filter(([p]) => run.places[p].id !== from);
	return [
		el("p", {}, el("b", {}, shown(query.value, 80)), " comes from ", el("b", {}, name(from)), ", ", link(start, `${time(at[start])} ${kinds[kind[start]]}`), text ? ` ${shown(text, 160)}` : "", "."),
		el("p", {}, [carried > 0 ? `${count(carried, "message")} carried it${sums[K.drop] > 0 ? `, and ${grouped(sums[K.drop])} of them ${sums[K.drop] === 1 ? "was" : "were"} lost` : ""}.` : "No message carried it.", others.length > 0 ? `It appears in ${others.join(", ")}.` : ""].join(" ")),
		reached.length > 0 ? el("p", {}, "It reached ", ...reached.slice(0, 12).flatMap(([p, i], n) => [n > 0 ? ", " : "", `${shown(run.places[p].name, 40)} at `, link(i, time(at[i]))]), reached.length > 12 ? ` and ${count(reached.length - 12, "other")}` : "", ".") : null,
	].filter(e => e !== null);
}
