//seedbed:ok-file environment only the text of requests and responses: nothing here opens a connection of the machine

package tcp

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// ErrNotSent is wrapped by errors of Do if the request has certainly had no effect. After other errors nobody knows.
var ErrNotSent = errors.New("request not sent")

// Response is an HTTP response that has arrived in full.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
}

// Do sends a request to a node's port, whatever host its URL names, and waits for the response. It sends a request once at most,
// follows no redirects, and uses a connection again if the server allows.
func (c *Client) Do(to sim.NodeID, port uint16, r *http.Request, timeout time.Duration) (*Response, error) {
	request, err := encodeRequest(r)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	deadline := c.deadlineAfter(timeout)
	s, err := c.connection(Addr{to, port}, timeout)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	s.deadline = deadline
	if _, err := s.Write(request); err != nil {
		s.Close()
		return nil, err
	}
	response, more, err := readResponse(s, r)
	if err != nil || !more {
		s.Close()
		return response, err
	}
	c.kept[Addr{to, port}] = s
	return response, nil
}

// encodeRequest returns a request as it is sent. Its body is read here: net/http would read one of unknown length in a goroutine.
func encodeRequest(r *http.Request) ([]byte, error) {
	r = r.WithContext(r.Context()) // a copy
	if r.Body != nil {
		body, err := io.ReadAll(r.Body)
		r.Body.Close()
		if err != nil {
			return nil, err
		}
		r.Body, r.ContentLength, r.TransferEncoding = http.NoBody, int64(len(body)), nil
		if len(body) > 0 {
			r.Body = io.NopCloser(bytes.NewReader(body))
		}
	}
	var out bytes.Buffer
	err := r.Write(&out)
	return out.Bytes(), err
}

// connection returns one that was kept, if the server has not closed it meanwhile, or a new one.
func (c *Client) connection(to Addr, timeout time.Duration) (*Stream, error) {
	s := c.kept[to]
	if s == nil {
		return c.Dial(to.Node, to.Port, timeout)
	}
	delete(c.kept, to)
	_ = c.await(c.p.Elapsed(), func() bool { return false }) // what has arrived may be its end
	if s.conn.Readable() {
		s.Close()
		return c.Dial(to.Node, to.Port, timeout)
	}
	return s, nil
}

// readResponse reads a whole response; more if the connection takes another request.
func readResponse(s *Stream, r *http.Request) (response *Response, more bool, err error) {
	in := &s.client.responses
	in.Reset(s)
	answer, err := http.ReadResponse(in, r)
	for err == nil && answer.StatusCode < http.StatusOK && answer.StatusCode != http.StatusSwitchingProtocols { // the real one follows
		answer, err = http.ReadResponse(in, r)
	}
	if err != nil {
		return nil, false, err
	}
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		return nil, false, err
	}
	return &Response{answer.StatusCode, answer.Header, body}, !answer.Close && !r.Close && in.Buffered() == 0, nil
}
