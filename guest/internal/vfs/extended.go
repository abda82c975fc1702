package vfs

// ExtendLower appends text to an unchanged regular file of the layer, without reading it. It does nothing to other files, or to one
// that is already extended.
func (n *Node) ExtendLower(text string) {
	if n.lower == nil || !n.IsRegular() {
		return
	}
	if _, done := n.lower.LowerFile.(extendedFile); !done {
		n.lower.LowerFile = extendedFile{n.lower.LowerFile, text}
	}
}

type extendedFile struct {
	LowerFile
	suffix string
}

func (f extendedFile) Info() LowerInfo {
	info := f.LowerFile.Info()
	info.Size += int64(len(f.suffix))
	info.HostPath = ""
	return info
}

func (f extendedFile) Fill(b []byte, off int64) error {
	if len(b) == 0 { // off may then lie beyond the end
		return nil
	}
	size := f.LowerFile.Info().Size
	if off >= size {
		copy(b, f.suffix[off-size:])
		return nil
	}
	original := min(int64(len(b)), size-off)
	copy(b[original:], f.suffix)
	return f.LowerFile.Fill(b[:original], off)
}
