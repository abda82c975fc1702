// The messages that real programs exchanged: requests, responses and connection events, which package wire has reassembled from
// their packets. A message belongs to the step that delivered its last byte or, if it never arrived, to that at which it first failed to.

import {loadPart} from "./source.js";
import {el, span, time, grouped, count, shown} from "./text.js";

// loadTraffic returns the traffic of the next run of this page, and adds the messages to the texts of their steps.
export async function loadTraffic(about, trace) {
	const data = await loadPart(about, "traffic");
	if (!data) return undefined;
	const traffic = new Traffic(trace, data);
	trace.annotate = (first, steps) => steps.forEach((s, k) => {
		const label = traffic.label(first + k - trace.first);
		if (label !== "") s.text = `${label} · ${s.text}`;
	});
	return traffic;
}

// Traffic holds the messages that end within the loaded steps. As everywhere, steps are indexes.
class Traffic {
	constructor(trace, {packets, connections, messages}) {
		const {first} = trace, loaded = i => i >= 0 && i < trace.columns.length;
		this.isPacket = new Uint8Array(trace.columns.length);
		let step = 0;
		for (const delta of packets) if (loaded((step += delta) - first)) this.isPacket[step - first] = 1;
		this.ending = new Map(); // messages, by their step
		this.carried = new Map(); // messages, by the step of each of their packets
		const add = (map, i, m) => map.has(i) ? map.get(i).push(m) : map.set(i, [m]);
		for (const m of messages) {
			m.packets = (m.packets ?? [m.step]).map(n => n - first).filter(loaded);
			m.step -= first;
			m.sentStep -= first;
			m.place = `conn ${m.connection}${m.transaction ? ` txn ${m.transaction}` : ""}`;
			m.connection = connections[m.connection - 1];
			m.request = messages[m.request - 1];
			if (m.request && m.kind === "response") m.request.response = m;
		}
		// A service's internal messages, such as a proxy's copies, show only on the cards of their segments.
		this.messages = messages.filter(m => loaded(m.step) && !m.internal);
		for (const m of messages.filter(m => loaded(m.step))) {
			if (!m.internal) add(this.ending, m.step, m);
			for (const i of m.packets) add(this.carried, i, m);
		}
	}

	// label names the messages that end at a step; "" for none.
	label(i) {
		const list = this.ending.get(i) ?? [], most = 3;
		return [...list.slice(0, most).map(describe), ...list.length > most ? [`${list.length - most} more`] : []].join("; ");
	}

	// at returns the messages that end at a step or, failing that, those of which its packet carries a part.
	at(i) { return this.ending.get(i) ?? this.carried.get(i) ?? []; }
}

function describe(m) { return m.lost ? m.text + " (never arrived)" : m.text; }

// toggleSegments switches the diagram between messages and the packets that carry them.
export function toggleSegments(view) {
	view.segments = !view.segments;
	view.emit("look");
}

// segmentsButton is that switch, for runs that have packets.
export function segmentsButton(view) {
	if (!view.run.traffic) return "";
	const button = el("button", {type: "button", class: "segments", "aria-pressed": "false", title: "show TCP segments, with acknowledgements, probes and retransmissions, instead of messages (p)", click: () => toggleSegments(view)}, "segments");
	view.on("look", () => button.setAttribute("aria-pressed", view.segments));
	return button;
}

// messageCards describes the messages of a step, with links to their requests, responses and packets.
export function messageCards(view, i) {
	const {run} = view, {at, kind} = run.columns, most = 8, mostPackets = 24, drop = 2;
	const link = (j, text) => j >= 0 && j < run.indexed ? el("button", {type: "button", class: "link", click: () => view.select(j)}, shown(text, 200)) : shown(text, 200);
	return (run.traffic?.at(i) ?? []).slice(0, most).map(m => {
		const facts = el("dl", {}), say = (term, ...what) => facts.append(el("dt", {}, term), el("dd", {}, ...what));
		say("sent", time(m.sent), m.bytes > 0 ? `, ${count(m.bytes, "byte")} of ${shown(m.protocol, 20)}` : "");
		say("arrived", m.lost ? "never" : m.step < run.indexed ? `${span(at[m.step] - m.sent)} later` : "…");
		if (m.request) say(m.kind === "response" ? "answers" : "part of", link(m.request.step, m.request.text));
		if (m.kind === "request") say("response", m.response ? link(m.response.step, describe(m.response)) : "none");
		if (m.connection) say("connection", shown(`${m.connection.client} → ${m.connection.server}, ${m.connection.state} at the end of the run (${m.place})`, 200));
		const packets = m.packets.slice(0, mostPackets).flatMap((j, n) => [n > 0 ? ", " : "", link(j, `step ${grouped(j + run.first)}${kind[j] === drop ? " (dropped)" : ""}`)]);
		say("packets", ...packets, m.packets.length > mostPackets ? `, and ${m.packets.length - mostPackets} more` : "");
		return el("div", {class: "message"}, el("h3", {}, shown(describe(m), 200)), facts);
	});
}
