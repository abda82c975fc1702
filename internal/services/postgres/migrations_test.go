package postgres

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestUpMigrationsRunInTheOrderOfTheirVersions(t *testing.T) {
	for run, skipped := range map[string]string{
		"2_a.up.sql 10_b.up.sql":                    "2_a.down.sql README.md",
		"1_a_up.sql 2_cool_down.sql 3.sh":           "1_a_down.sql",
		"V1__a.sql V1.1__b.sql V10__c.sql R__a.sql": "U1__a.sql",
		"2024-01-02_a/up.sql 2024-01-10_b/up.sql":   "2024-01-02_a/down.sql .hidden/a.sql",
		"001.do.a.sql 002.do.sql up/3_markdown.sql": "001.undo.a.sql down/3.sql",
	} {
		files := fstest.MapFS{}
		for _, name := range strings.Fields(run + " " + skipped) {
			files[name] = &fstest.MapFile{}
		}
		migrations, err := readMigrations(files, ".")
		require.NoError(t, err)
		var names []string
		for _, m := range migrations {
			names = append(names, m.path)
		}
		assert.Equal(t, strings.Fields(run), names)
	}
}

func TestDownSectionsAreBlanked(t *testing.T) {
	for _, marker := range []string{"-- +goose Down", "-- +migrate Down", "-- migrate:down", "---- create above / drop below ----"} {
		assert.Equal(t, "create;\n\n\n", blankDownSections("create;\n"+marker+"\r\ndrop;"))
	}
	assert.Equal(t, "\n\n-- +goose Up\ncreate;", blankDownSections("-- +goose Down\ndrop;\n-- +goose Up\ncreate;"))
}
