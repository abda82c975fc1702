package postgres

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	pg "github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
)

type dialogue struct {
	requests, responses []pg.Message
	want                []string
}

func (d dialogue) encode() (requests, responses []byte) {
	login := slices.Concat(encodeMessage(&pg.SSLRequest{}), encodeStartup("user", "app"), encodeMessage(&pg.PasswordMessage{Password: "secret"}))
	welcome := slices.Concat(message("N"), encodeMessage(&pg.AuthenticationOk{}), encodeMessage(&pg.ReadyForQuery{TxStatus: idleStatus}))
	return append(login, slices.Concat(collect.Map(d.requests, encodeMessage)...)...),
		append(welcome, slices.Concat(collect.Map(d.responses, encodeMessage)...)...)
}

func listDialogues() map[string]dialogue {
	var (
		complete = func(tag string) pg.Message { return &pg.CommandComplete{CommandTag: []byte(tag)} }
		idle     = &pg.ReadyForQuery{TxStatus: idleStatus}
		conflict = &pg.ErrorResponse{Code: "40001", Message: "conflict"}
		binary   = []int16{pg.BinaryFormat}
		zeros    = func(n int) string { return strings.Repeat("\x00", n) }
		change   = func(data string) pg.Message {
			return &pg.CopyData{Data: []byte("w" + zeros(7) + "\x2a" + zeros(16) + data)}
		}
	)
	return map[string]dialogue{
		"binary parameters and rows": {
			requests: []pg.Message{
				&pg.Parse{Name: "s", Query: "select id -- why\n from t where id > $1 and '$1' = $2"}, &pg.Describe{ObjectType: 'S', Name: "s"}, &pg.Sync{},
				&pg.Bind{PreparedStatement: "s", Parameters: [][]byte{{0, 7}, nil}, ParameterFormatCodes: binary, ResultFormatCodes: binary},
				&pg.Execute{}, &pg.Sync{},
			},
			responses: []pg.Message{
				&pg.ParseComplete{}, &pg.ParameterDescription{ParameterOIDs: []uint32{pgtype.Int2OID, pgtype.TextOID}},
				&pg.RowDescription{Fields: []pg.FieldDescription{{DataTypeOID: pgtype.Int2OID}}}, idle,
				&pg.BindComplete{}, &pg.DataRow{Values: [][]byte{{1, 0}}}, complete("SELECT 1"), idle,
			},
			want: []string{"0 prepare select id from t where id > $1 and '$1' = $2 → OK", "1! select id from t where id > 7 and '$1' = NULL → (256)"},
		},
		"an error skips the rest of a query": {
			requests:  []pg.Message{&pg.Query{String: "begin; delete from t; select 1"}, &pg.Query{String: "commit"}, &pg.Query{String: "delete from t"}},
			responses: []pg.Message{complete("BEGIN"), conflict, &pg.ReadyForQuery{TxStatus: 'E'}, complete("ROLLBACK"), idle},
			want: []string{
				"1 begin → BEGIN", "1 delete from t → ERROR: conflict (SQLSTATE 40001)", "1 select 1 → skipped", "1! commit → ROLLBACK", "2! delete from t → ",
			},
		},
		"the implicit commit of a batch fails": {
			requests:  []pg.Message{&pg.Parse{Query: "delete from t"}, &pg.Bind{}, &pg.Execute{}, &pg.Bind{}, &pg.Execute{}, &pg.Sync{}},
			responses: []pg.Message{&pg.ParseComplete{}, &pg.BindComplete{}, complete("DELETE 2"), &pg.BindComplete{}, complete("DELETE 0"), conflict, idle},
			want:      []string{"1 delete from t → 2 rows", "1! delete from t → ERROR: conflict (SQLSTATE 40001)"},
		},
		"copy, and pushes to an idle session": {
			requests: []pg.Message{&pg.Parse{Query: "copy t from stdin"}, &pg.Bind{}, &pg.Execute{}, &pg.Sync{}, &pg.CopyData{}, &pg.CopyDone{}, &pg.Sync{}},
			responses: []pg.Message{
				&pg.ParseComplete{}, &pg.BindComplete{}, &pg.CopyInResponse{}, complete("COPY 1"), idle,
				&pg.NotificationResponse{Channel: "jobs", Payload: "j1"}, &pg.ErrorResponse{Code: "57P01", Message: "terminating"},
			},
			want: []string{"1! copy t from stdin → 1 row", "0 notification on jobs: 'j1' → ", "0 ERROR: terminating (SQLSTATE 57P01) → "},
		},
		"logical replication": {
			requests: []pg.Message{&pg.Query{String: "START_REPLICATION"}, &pg.CopyData{Data: []byte("r" + zeros(15) + "\x2b")}},
			responses: []pg.Message{
				&pg.CopyBothResponse{}, change("R" + zeros(4) + "public\x00t\x00"), change("I" + zeros(4) + "N\x00\x02t\x00\x00\x00\x017n"),
			},
			want: []string{
				"0! START_REPLICATION → streaming", "0 WAL 0/2A: the columns of t → ", "0 WAL 0/2A: insert into t (7, NULL) → ", "0 acknowledge WAL up to 0/2B → ",
			},
		},
	}
}

// TestTranscripts shows each call after its transaction, and marks those that commit with "!".
func TestTranscripts(t *testing.T) {
	login := []string{"0 request encryption → not supported", "0 log in to app as app → OK"}
	for name, d := range listDialogues() {
		got := collect.Map(new(Config).DecodePostgres(d.encode()), func(x dbcall.Exchange) string {
			return fmt.Sprintf("%d%s %s → %s", x.Transaction, map[bool]string{true: "!"}[x.Commits], x.Text, x.Outcome)
		})
		assert.Equal(t, slices.Concat(login, d.want), got, name)
	}
}

func TestALongStatementKeepsItsParameters(t *testing.T) {
	call := describeCommand(command{text: `update public."jobs" set ` + strings.Repeat("a = b, ", 50) + "c = $1"}, []datum{{text: "it's"}})
	assert.Regexp(t, `^update public.{57}… with \('it''s'\)$`, call.Text)
	assert.Equal(t, []string{"jobs"}, call.Objects)
}

// FuzzTranscript checks that the spans of any two streams lie within them, and do not overlap.
func FuzzTranscript(f *testing.F) {
	for _, d := range listDialogues() {
		fromClient, fromServer := d.encode()
		f.Add(fromClient, fromServer)
	}
	f.Fuzz(func(t *testing.T, requests, responses []byte) {
		for cut := range min(len(responses), 256) {
			responses := responses[:len(responses)-cut]
			var ends [2]int
			for _, x := range new(Config).DecodePostgres(requests, responses) {
				for i, span := range []dbcall.Span{x.Request, x.Response} {
					if span.Start != span.End {
						require.True(t, ends[i] <= span.Start && span.Start < span.End, "%+v", x)
						ends[i] = span.End
					}
				}
			}
			require.LessOrEqual(t, ends[0], len(requests))
			require.LessOrEqual(t, ends[1], len(responses))
		}
	})
}
