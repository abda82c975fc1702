// Package counts has the convention by which scenarios and front ends name the counts of a run.
package counts

// ForRemark begins the name of a count from which only a remark is computed. Tables omit it; tallies and JSON keep it.
const ForRemark = "for a remark: "
