package postgres

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

func TestQueriesAreSplitAndClassified(t *testing.T) {
	for query, want := range map[string][]effect{
		"BEGIN; update a set b = $1;; END -- ; abort":                                   {beginsTransaction, writesRows, commitsTransaction},
		`select ';', e'\';', ";", $a$ $$; $a$ /* /* ; */ ; */; abort`:                   {noEffect, abortsTransaction},
		"create function f() begin atomic select case when a then 1 end; end; call p()": {noEffect, runsProcedure},
		"with a as (select 1 for update) select * from a; rollback to s":                {noEffect, noEffect},
		"with a as (select 1) update b set c = 1; select count(*) from a":               {writesRows, noEffect},
		"select append(1); select * from store.append(1); select now()":                 {writesRows, writesRows, noEffect},
	} {
		assert.Equal(t, want, collect.Map(splitCommands(query), func(c command) effect { return c.effect }), query)
		for end := range query {
			assert.NotPanics(t, func() { splitCommands(query[:end]) })
		}
	}
}

func TestRelaxedDurabilityIsRecognized(t *testing.T) {
	for s, want := range map[Statement]bool{
		{Tag: "SET", SQL: "set local synchronous_commit to off"}:                        true,
		{Tag: "ALTER ROLE", SQL: "alter role app set synchronous_commit = off"}:         true,
		{Tag: "SELECT 1", SQL: "select set_config('synchronous_commit', 'off', false)"}: true,
		{Tag: "SET", SQL: "set synchronous_commit = on"}:                                false,
		{Tag: "SELECT 1", SQL: "select * from disks where fsync = false"}:               false,
	} {
		assert.Equal(t, want, s.relaxesDurability(), s.SQL)
	}
}
