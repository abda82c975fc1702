package campaign

import (
	"bytes"
	"context"
	_ "embed" // the template
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"text/template"
	"time"
)

// Notice is what others are told of a new finding: a title and a text as for an issue, and the entry.
type Notice struct {
	Title   string `json:"title"`
	Text    string `json:"text"`
	Finding *Entry `json:"finding"`
}

//go:embed issue.tmpl
var issueTemplate string

// notifier tells somebody of findings.
type notifier struct {
	ledger
	to       string // a command, or an URL that begins with http
	template *template.Template
}

// newNotifier reads the template: its first line is the title.
func newNotifier(l ledger, to, file string) (*notifier, error) {
	text := issueTemplate
	if file != "" {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("--template: %w", err)
		}
		text = string(data)
	}
	t, err := template.New("issue").Parse(text)
	if err != nil {
		return nil, fmt.Errorf("--template: %w", err)
	}
	n := &notifier{l, to, t}
	if _, err := n.fillTemplate(&Entry{}, "", ""); err != nil {
		return nil, fmt.Errorf("--template: %w", err)
	}
	return n, nil
}

// buildNotice is what there is to say of an entry.
func (n *notifier) buildNotice(ctx context.Context, e *Entry) (*Notice, error) {
	plan, err := n.file(ctx, e.ID, planFile)
	if err != nil {
		return nil, err
	}
	story, err := n.file(ctx, e.ID, storyFile)
	if err != nil {
		return nil, err
	}
	return n.fillTemplate(e, string(plan), string(story))
}

func (n *notifier) fillTemplate(e *Entry, plan, story string) (*Notice, error) {
	var b bytes.Buffer
	if err := n.template.Execute(&b, struct {
		*Entry
		Plan, Story string
	}{e, plan, story}); err != nil {
		return nil, err
	}
	title, text, _ := strings.Cut(strings.TrimSpace(b.String()), "\n")
	return &Notice{title, strings.TrimSpace(text) + "\n", e}, nil
}

// sendNotice runs the command, which gets the notice as JSON on its input, or posts it.
func (n *notifier) sendNotice(ctx context.Context, e *Entry) error {
	notice, err := n.buildNotice(ctx, e)
	if err != nil {
		return err
	}
	data, err := json.Marshal(notice)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if !strings.HasPrefix(n.to, "http://") && !strings.HasPrefix(n.to, "https://") {
		c := exec.CommandContext(ctx, "sh", "-c", n.to)
		c.Stdin = bytes.NewReader(data)
		if out, err := c.CombinedOutput(); err != nil {
			return fmt.Errorf("--notify: %w: %s", err, firstLine(string(out)))
		}
		return nil
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, n.to, bytes.NewReader(data))
	if err != nil {
		return fmt.Errorf("--notify: invalid URL")
	}
	r.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return fmt.Errorf("--notify: %s cannot be reached", r.URL.Host) // the URL may have a secret
	}
	defer answer.Body.Close()
	if answer.StatusCode >= 300 {
		return fmt.Errorf("--notify: %s responded with %s", r.URL.Host, answer.Status)
	}
	return nil
}
