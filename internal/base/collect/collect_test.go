package collect

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestListsKeepTheirOrder(t *testing.T) {
	list := []int{3, 1, 2}
	assert.Equal(t, []string{"3", "1", "2"}, Map(list, strconv.Itoa))
	assert.Equal(t, "3, 1, 2", Join(list, ", ", strconv.Itoa))
	assert.Empty(t, Join(nil, ", ", strconv.Itoa))
	assert.Equal(t, 2, Count(list, func(n int) bool { return n > 1 }))
}

func TestSelectionLeavesTheListUnchanged(t *testing.T) {
	list := []int{3, 1, 2}
	isSmall := func(n int) bool { return n < 3 }
	assert.Equal(t, []int{1, 2}, Filter(list, isSmall))
	assert.Nil(t, Filter(list[:1], isSmall))
	assert.Equal(t, 1, Find(list, isSmall))
	assert.Zero(t, Find(list[:1], isSmall))
	assert.Equal(t, []int{3, 1, 2}, AppendUnique(list, 1))
	assert.Equal(t, []int{3, 1, 2, 4}, AppendUnique(list, 4))
}

func TestMissingElementsAreAddedOnce(t *testing.T) {
	m := map[string]*int{}
	*Entry(m, "a")++
	*Entry(m, "a")++
	assert.Equal(t, 2, *m["a"])

	list := []int{7, 9}[:1] // the 9 beyond the end must not reappear
	*Slot(&list, 2)++
	*Slot(&list, 2)++
	*Slot(&list, 0)++
	assert.Equal(t, []int{8, 0, 2}, list)
}
