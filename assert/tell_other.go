//go:build !wasip1 && !seedbed

package assert

func tell(_, _ string, _ bool, _ string, _ map[string]any) {}
