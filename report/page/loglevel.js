// The level of a line of a program's output. This mirrors internal/inspect/logline, and TestOutputInBrowser compares the two.

export const levelNames = ["", "debug", "info", "warn", "error", "fatal"];
const [debug, info, warn, error, fatal] = [1, 2, 3, 4, 5];

const levels = new Map(["trace trac trc debug debu dbg", "info inf notice", "warn warning wrn", "error erro err", "fatal fata ftl panic pani pnc dpanic critical"]
	.flatMap((names, n) => names.split(" ").map(name => [name, n + 1])));

const jsonLevel = /"(?:level|@level|severity|lvl|L)": ?"([A-Za-z]+)/;
const logfmtLevel = /^(?:[\w.@]+=(?:"(?:[^"\\]|\\.)*"|[^" ]*) )*?(?:level|lvl)="?([A-Za-z]+)/;
const wordLevel = /^(?:\[([A-Za-z]+)\]:?|([A-Z]+)(?:[+-]\d+|\[.*)?|([A-Za-z]+):)$/;
const zapLevel = /^\d\S*\t([a-z]+)\t/;
const pythonLevel = /^(DEBUG|INFO|WARNING|ERROR|CRITICAL):[\w.]+:/;
const redisPrefix = /^\d+:[MSCX] \d\d [A-Z][a-z]{2} \d{4} [\d:.]+ ([-.*#]) /;
const postgresPrefix = /^\d{4}-\d\d-\d\d [\d:.]+ \S+ \[\d+\] (?:\S*@\S* )?(?=([A-Z]+):  )/;
const goSignal = /^SIG(?:SEGV|BUS|ILL|FPE|TRAP|ABRT|SYS): [a-z -]+$/;

const match = (pattern, text) => levels.get(pattern.exec(text)?.slice(1).join("").toLowerCase()) ?? 0;

// fromTrace removes the colors from a line that a trace has escaped, and restores the tabs of stacks and of zap.
export function fromTrace(text) {
	text = text.replace(/\\r$/, "").replace(/(?:\x1b|\\x1b)\[[0-9;]*m/g, "");
	return /^(?:\d[^ \\]*)?\\t/.test(text) ? text.replace(/^[^"]*/, head => head.replaceAll("\\t", "\t")) : text;
}

// levelOf returns an index in levelNames.
export function levelOf(text) {
	if (text.startsWith("{")) return match(jsonLevel, text);
	if (/^(panic|fatal error): /.test(text) || goSignal.test(text)) return fatal;
	if (text.includes("http: panic serving ")) return error;
	if (/^[IWEF]\d{4} \d\d:\d\d:/.test(text)) return info + "IWEF".indexOf(text[0]);
	if (redisPrefix.test(text)) return {"*": info, "#": warn}[redisPrefix.exec(text)[1]] ?? debug;
	if (postgresPrefix.test(text)) return match(postgresPrefix, text) || info;
	const stated = Math.max(match(logfmtLevel, text), match(zapLevel, text), match(pythonLevel, text));
	if (stated > 0) return stated;
	let names = 0;
	for (const word of text.trim().split(/\s+/, 6)) {
		const level = match(wordLevel, word);
		if (level > 0 && (names === 0 || word[0] === "[" || word === word.toUpperCase())) return level;
		if (!/\d/.test(word) && ++names > 1) break;
	}
	return 0;
}

// trimTime removes the program's own timestamp, which takes the room of the message.
export function trimTime(text) {
	const prefix = redisPrefix.exec(text) ?? postgresPrefix.exec(text);
	if (prefix) return text.slice(prefix[0].length);
	return text.replace(/^(?:\[\d+\] )?\d[\d/:.+TZ-]*[:/][\d/:.+TZ-]*(?:[AP]M)?(?: \d\d:[\d:.]+)?\s+|^time=(?:"[^"]*"|\S+) |"(?:time|ts|@timestamp|T)":(?:"[^"]*"|[\d.]+),/, "");
}
