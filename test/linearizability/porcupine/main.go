// Linearizability check of a history of S3 operations with Porcupine. Reads one JSON operation per line
// from stdin, checks each bucket by itself, and prints one JSON verdict per bucket.
package main

import (
	"encoding/json"
	"io"
	"log"
	"math"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

// Search time for one bucket. A linearizable history takes well under a second.
const searchLimit = 60 * time.Second

// A write of unknown outcome never returns: it may take effect at any time after its start. A marker follows
// all other operations, and the writes that never took effect are ordered after it.
const markerUs, neverUs = math.MaxInt64 - 1, math.MaxInt64

var marker = &operation{}

type state struct {
	bucket
	// Follows from the set of ordered operations, so equality can ignore it.
	awaited     readCounts
	afterMarker bool
}

func modelFor(reads readCounts) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return state{} },
		Step: func(before, input, _ any) (bool, any) {
			s, op := before.(state), input.(*operation)
			if op == marker || s.afterMarker {
				return true, state{afterMarker: true}
			}
			outcome, next := s.apply(op)
			fits := outcome == op.Outcome
			if op.Outcome == "unknown" {
				// Ordering it where it changes nothing would only enlarge the search.
				fits = !next.equals(s.bucket)
			}
			if !fits {
				return false, s
			}
			awaited, fits := s.awaited.after(op, s.objects, next.objects, reads)
			return fits, state{bucket: next, awaited: awaited}
		},
		Equal: func(a, b any) bool {
			return a.(state).afterMarker == b.(state).afterMarker && a.(state).equals(b.(state).bucket)
		},
	}
}

type verdict struct {
	Bucket string `json:"bucket"`
	// Ok, Illegal, or Unknown if the search took too long.
	Result porcupine.CheckResult `json:"result"`
	// The end of the first operation that the longest linearization leaves out.
	StuckUs int64 `json:"stuckUs"`
}

func check(name string, operations []*operation) verdict {
	history := []porcupine.Operation{{Input: marker, Call: markerUs, Return: markerUs}}
	for _, op := range operations {
		end := op.EndUs
		if op.Outcome == "unknown" {
			end = neverUs
		}
		history = append(history, porcupine.Operation{Input: op, Call: op.StartUs, Return: end})
	}
	result, info := porcupine.CheckOperationsVerbose(modelFor(countReads(operations)), history, searchLimit)
	if result == porcupine.Ok {
		return verdict{Bucket: name, Result: result}
	}
	var longest []int
	for _, order := range info.PartialLinearizations()[0] {
		if len(order) > len(longest) {
			longest = order
		}
	}
	ordered := map[int]bool{}
	for _, i := range longest {
		ordered[i] = true
	}
	var stuckUs int64 = neverUs
	for i, op := range history {
		if !ordered[i] && op.Return < stuckUs {
			stuckUs = op.Return
		}
	}
	return verdict{name, result, stuckUs}
}

func main() {
	var names []string
	byBucket := map[string][]*operation{}
	for in := json.NewDecoder(os.Stdin); ; {
		op := &operation{}
		if err := in.Decode(op); err == io.EOF {
			break
		} else if err != nil {
			log.Fatal(err)
		}
		if byBucket[op.Bucket] == nil {
			names = append(names, op.Bucket)
		}
		byBucket[op.Bucket] = append(byBucket[op.Bucket], op)
	}
	out := json.NewEncoder(os.Stdout)
	for _, name := range names {
		if err := out.Encode(check(name, byBucket[name])); err != nil {
			log.Fatal(err)
		}
	}
}
