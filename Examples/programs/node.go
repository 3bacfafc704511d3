// A store whose primary n1 copies every write to backups. docs/guides/writing-a-stepped-program.md explains the lines.
//
// Planted bug: backups answer reads from their copy, which may be old. The option --ask-primary is the cure.
package main

import (
	"encoding/json"
	"fmt"
	"os"
)

type object = map[string]any

// Copy is the store after some number of writes: a message, and the record on the disk.
type Copy struct {
	Writes int
	Store  map[string]string
}

// Input has the members of all inputs.
type Input struct {
	Input, Node, From, ID, Op, Key, Value string
	Nodes                                 []string
	Disk                                  []Copy
	Message                               Copy
}

type write struct {
	id     string // of the request
	number int
}

type node struct {
	Copy
	name    string
	nodes   []string
	have    map[string]int // the writes that each node has
	waiting []write        // those that no majority has yet
}

func tell(effect object) {
	line, _ := json.Marshal(effect)
	fmt.Println(string(line))
}

func (n *node) start(in Input) {
	*n = node{Copy: Copy{Store: map[string]string{}}, name: in.Node, nodes: in.Nodes, have: map[string]int{}}
	if len(in.Disk) > 0 {
		n.Copy = in.Disk[len(in.Disk)-1]
	}
	n.spread()
}

// The primary sends its store again and again, in case that a message is lost.
func (n *node) spread() {
	if n.name != "n1" {
		return
	}
	for _, other := range n.nodes[1:] {
		tell(object{"send": n.Copy, "to": other})
	}
	tell(object{"timer": "spread", "after": 50})
}

func (n *node) request(in Input) {
	value, found := n.Store[in.Key]
	switch {
	case in.Op == "get" && (n.name == "n1" || len(os.Args) < 2) && found:
		tell(object{"answer": in.ID, "value": value})
	case in.Op == "get" && (n.name == "n1" || len(os.Args) < 2):
		tell(object{"answer": in.ID, "value": nil})
	case in.Op == "put" && n.name == "n1":
		n.Store[in.Key] = in.Value
		n.Writes++
		tell(object{"save": n.Copy})
		n.waiting = append(n.waiting, write{in.ID, n.Writes})
		n.spread()
	default:
		tell(object{"answer": in.ID, "refused": true})
	}
}

func (n *node) message(in Input) {
	if n.name != "n1" {
		if in.Message.Writes > n.Writes {
			n.Copy = in.Message
			tell(object{"save": n.Copy})
		}
		tell(object{"send": Copy{Writes: n.Writes}, "to": "n1"})
		return
	}
	n.have[in.From] = max(n.have[in.From], in.Message.Writes)
	for len(n.waiting) > 0 {
		count := 1
		for _, writes := range n.have {
			if writes >= n.waiting[0].number {
				count++
			}
		}
		if count <= len(n.nodes)/2 {
			return
		}
		tell(object{"answer": n.waiting[0].id})
		n.waiting = n.waiting[1:]
	}
}

func max(a, b int) int {
	if a > b {
		return a
	}
	return b
}

func main() {
	lines, n := json.NewDecoder(os.Stdin), &node{}
	for {
		var in Input
		if lines.Decode(&in) != nil {
			return
		}
		switch in.Input {
		case "start":
			n.start(in)
		case "timer":
			n.spread()
		case "request":
			n.request(in)
		case "message":
			n.message(in)
		}
		fmt.Println(`{"done":true,"reusable":true}`)
	}
}
