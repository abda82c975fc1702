package campaign

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/results"
)

func TestScenariosGetEqualTime(t *testing.T) {
	all := seeds.Ranges{{First: 1, Last: 100}}
	slow := &goal{wanted: all, done: &results.Part{}, pace: time.Second, spent: 3 * time.Second}
	fast := &goal{wanted: all, done: &results.Part{}, pace: time.Millisecond, spent: 5 * time.Second}
	goals := []*goal{slow, fast}
	assert.Same(t, slow, pickGoal(goals))
	slow.out = []job{{First: 1, Last: 4}}
	assert.Same(t, fast, pickGoal(goals), "jobs under way count")
	fast.done.Seeds = all
	assert.Same(t, slow, pickGoal(goals), "a finished scenario gets no jobs")
	slow.done.Seeds = all
	assert.Nil(t, pickGoal(goals))
}
