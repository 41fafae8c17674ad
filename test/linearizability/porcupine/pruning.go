// Pruning of the search. Every value is written once, so all reads of it precede its overwrite. Without this
// rule the search notices a wrong order only at those reads, and then tries every order of the operations in
// between. The rule only rejects, so an order that is found is still one that the specification allows.
package main

// reads returns the values that an operation has certainly seen, by key.
func (op *operation) reads() table {
	switch {
	case op.Outcome != "ok":
		return nil
	case op.Type == "list":
		return op.Listing
	case op.Type == "get":
		return table{}.with(op.Key, op.Value)
	case op.Type == "put" && op.If != "absent":
		return table{}.with(op.Key, op.If)
	}
	return nil
}

type version struct{ key, value string }

// readCounts has the number of reads of each value.
type readCounts map[version]int

func countReads(operations []*operation) readCounts {
	counts := readCounts{}
	for _, op := range operations {
		for key, value := range op.reads() {
			counts[version{key, value}]++
		}
	}
	return counts
}

// after returns the reads that the current values still await after an operation, or false if the operation
// overwrites a value too early.
func (awaited readCounts) after(op *operation, before, next table, all readCounts) (readCounts, bool) {
	left := readCounts{}
	for key, value := range before {
		left[version{key, value}] = awaited[version{key, value}]
	}
	for key, value := range op.reads() {
		left[version{key, value}]--
	}
	if old, value := before[op.Key], next[op.Key]; old != value {
		if left[version{op.Key, old}] > 0 {
			return nil, false
		}
		left[version{op.Key, value}] = all[version{op.Key, value}]
	}
	return left, true
}
