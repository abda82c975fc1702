package trace

const tagAttachment = 'A'

// Attach stores up to 16 MiB beside the steps, and does not keep data. Attachments are reserved for the typed form of payloads,
// which the recordings of package harness have.
func (r *Recorder) Attach(data []byte) {
	r.flush() // the Writer must not be in use by the other goroutine
	r.w.attachments = append(r.w.attachments, r.w.offset)
	r.w.block(tagAttachment, data, maxBlock)
}

// Attachments returns the number of calls of [Recorder.Attach].
func (t *Reader) Attachments() int { return len(t.attachments) }

// Attachment returns the data of one of these calls, counted from 0.
func (t *Reader) Attachment(i int) ([]byte, error) {
	if i > 0 && t.attachments[i] <= t.attachments[i-1] {
		return nil, &CorruptError{-1, t.attachments[i], "the attachments are out of order"}
	}
	return t.block(-1, t.attachments[i], tagAttachment, maxBlock)
}
