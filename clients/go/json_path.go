package seriatim

import (
	"fmt"
	"strings"
)

// valuePath has the names of fields. It has no map keys, since they are the users' data.
type valuePath []string

const anyKey, anyElement = "*", "[]"

func (p valuePath) String() string {
	return strings.ReplaceAll(strings.Join(p, "."), "."+anyElement, anyElement)
}

// problem makes the error about this place. The text goes on from its subject.
func (p valuePath) problem(text string) error {
	if len(p) == 0 {
		return fmt.Errorf("the value %s", text)
	}
	return fmt.Errorf("the field %.256s %s", p, text)
}
