// Parsers for the texts that belong to the trace format. They mirror trace/steptext.go, and TestPageReadsAsGo compares the two.

// splitOperation splits the text of an invocation or a return into the operation's number, if it has one, and the rest.
export function splitOperation(text) {
	const m = /^#(\d+) ?([^]*)$/.exec(text);
	return m ? {id: m[1], text: m[2]} : {text};
}

// parseReturn parses the text of a return, after its number.
export function parseReturn(text) {
	const m = /^(ok|fail|info)(?: |$)([^]*)$/.exec(text);
	return m ? {outcome: m[1], output: m[2]} : {outcome: "info", output: text};
}

// violated reports whether a run violates its property: it does not where the check is undecided.
export function violated(header) { return !!header.property && !(header.verdict ?? "").startsWith("unknown "); }
