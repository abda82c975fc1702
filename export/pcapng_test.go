package export_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/export"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire/wiretest"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// dissect has tshark read the capture of a run, and returns the values of some fields for each packet.
func dissect(t *testing.T, run export.Run, fields ...string) (packets []map[string][]string) {
	if _, err := exec.LookPath("tshark"); err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatalf("%v: install the Debian package tshark", err)
		}
		t.Skipf("SKIPPED: %v: install the Debian package tshark", err)
	}
	file := filepath.Join(t.TempDir(), "run.pcapng")
	require.NoError(t, os.WriteFile(file, []byte(written(t, "pcapng", run)), 0o600))
	args := []string{
		"-r", file, "-N", "n", // names come from the file only
		"-d", "tcp.port==81,http2", "-d", "tcp.port==5000,http2", "-T", "fields", "-E", "aggregator=|",
		"-o", "ip.check_checksum:TRUE", "-o", "tcp.check_checksum:TRUE", "-o", "udp.check_checksum:TRUE",
	}
	for _, field := range fields {
		args = append(args, "-e", field)
	}
	var stderr bytes.Buffer
	tshark := exec.CommandContext(t.Context(), "tshark", args...)
	tshark.Stderr, tshark.Env = &stderr, append(os.Environ(), "WIRESHARK_CONFIG_DIR="+t.TempDir())
	out, err := tshark.Output()
	require.NoError(t, err, stderr.String())
	for line := range strings.Lines(string(out)) {
		packet := map[string][]string{}
		for i, values := range strings.Split(strings.TrimSuffix(line, "\n"), "\t") {
			if values != "" {
				packet[fields[i]] = strings.Split(values, "|")
			}
		}
		packets = append(packets, packet)
	}
	return packets
}

func TestTsharkAgrees(t *testing.T) {
	testtier.Long(t)
	conversations := append(wiretest.Captured(t), wiretest.Script(9))
	for _, lossy := range []bool{false, true} {
		r := wiretest.Open(t, wiretest.Run{Conversations: conversations, Seed: 1, Lossy: lossy, Prepare: wiretest.AddDatagrams}.Record(t))
		traffic, err := wire.Read(r)
		require.NoError(t, err)
		var want, got []string
		for _, m := range traffic.Messages {
			if m.Kind == wire.Request {
				want = append(want, m.Text)
			}
		}
		sums := []string{"ip.checksum.status", "tcp.checksum.status", "udp.checksum.status", "icmp.checksum.status", "icmpv6.checksum.status"}
		suspicious := []string{"_ws.malformed", "tcp.analysis.lost_segment", "tcp.analysis.ack_lost_segment"}
		checked, retransmissions := map[string]bool{}, 0
		for i, p := range dissect(t, export.Run{Trace: r}, append(append(sums, suspicious...), "tcp.dstport", "tcp.analysis.retransmission",
			"http.request.method", "http.request.uri", "http2.headers.method", "http2.headers.path", "resp.array.length", "resp.bulk_string.value")...) {
			for _, field := range suspicious {
				require.Empty(t, p[field], "packet %d has %s", i+1, field)
			}
			for _, field := range sums {
				if p[field] != nil {
					require.Equal(t, "1", p[field][0], "%s of packet %d", field, i+1)
					checked[field] = true
				}
			}
			retransmissions += len(p["tcp.analysis.retransmission"])
			got = append(got, dissectedRequests(t, p)...)
		}
		require.Equal(t, want, got)
		require.Len(t, got, 20)
		require.Equal(t, lossy, retransmissions > 0)
		if !lossy {
			require.Len(t, checked, len(sums))
		}
	}
}

// dissectedRequests returns the requests that tshark found in a packet, labelled as package wire does.
func dissectedRequests(t *testing.T, p map[string][]string) (list []string) {
	for i, method := range p["http.request.method"] {
		list = append(list, method+" "+p["http.request.uri"][i])
	}
	for i, method := range p["http2.headers.method"] {
		if path := p["http2.headers.path"][i]; p["tcp.dstport"][0] == "5000" {
			list = append(list, path[1:])
		} else {
			list = append(list, method+" "+path)
		}
	}
	if p["resp.array.length"] == nil || p["tcp.dstport"][0] != "6379" {
		return list
	}
	words := p["resp.bulk_string.value"]
	for _, length := range p["resp.array.length"] {
		n, err := strconv.Atoi(length)
		require.NoError(t, err)
		command := make([]string, n)
		for i := range command {
			_, err := fmt.Sscanf(words[i], "%x", &command[i])
			require.NoError(t, err)
		}
		command[0] = strings.ToUpper(command[0])
		if command[0] == "CLIENT" {
			command = command[:2] // labels omit the arguments of connection setup
		}
		list = append(list, strings.Join(command, " "))
		words = words[n:]
	}
	return list
}

// cutOff is a run whose second request is lost in a partition.
func cutOff(t *testing.T, path string) export.Run {
	get := "GET " + path + " HTTP/1.1\r\n\r\n"
	c := wiretest.Script(80, get, "HTTP/1.1 204 No Content\r\n\r\n", get, "never sent")
	prepare := wiretest.CutAt(4*wiretest.Latency + time.Millisecond)
	return export.Run{Trace: wiretest.Open(t, wiretest.Run{Conversations: []wiretest.Conversation{c}, Prepare: prepare}.Record(t))}
}

func TestCaptureHasTimesNamesAndComments(t *testing.T) {
	testtier.Long(t)
	packets := dissect(t, cutOff(t, "/a"), "frame.time_epoch", "ip.src_host", "frame.comment")
	require.Equal(t, map[string][]string{
		"frame.time_epoch": {"0.010000000"}, "ip.src_host": {"n1"}, "frame.comment": {"delivered at step 4, after 10ms"},
	}, packets[1])
	require.Regexp(t, `dropped at step \d+ step \d+ at 0.041s: fault `, fmt.Sprint(packets))
}

func TestDiagramsShowMessages(t *testing.T) {
	run := cutOff(t, "/a")
	diagram := written(t, "mermaid", run)
	require.Regexp(t, `(?s)p2->>p1: \d+ connect :80\n +p2->>p1: \d+ GET /a\n +p1->>p2: \d+ 204 No Content\n.*p2-xp1: \d+ GET /a \(never arrived\)\n`, diagram)
	require.NotContains(t, diagram, "tcp 80")
	for _, format := range []string{"shiviz", "perfetto", "otlp"} {
		require.Contains(t, written(t, format, run), "204 No Content", format)
	}
	require.NotContains(t, written(t, "jsonl", run), "204 No Content", "it has the steps as they were recorded")
}

func TestPayloadsStayText(t *testing.T) {
	for _, text := range hostileTexts {
		checkAll(t, cutOff(t, "/"+strings.ReplaceAll(text, " ", "")))
	}
}
