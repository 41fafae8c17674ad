// Sequential specification of one S3 bucket. Every write has a value of its own.
package main

// operation is one line of a history; see ../history.ts.
type operation struct {
	Bucket  string            `json:"bucket"`
	Type    string            `json:"type"`
	Key     string            `json:"key"`
	Value   string            `json:"value"`
	If      string            `json:"if"`
	Upload  string            `json:"upload"`
	Listing map[string]string `json:"listing"`
	Outcome string            `json:"outcome"`
	StartUs int64             `json:"startUs"`
	EndUs   int64             `json:"endUs"`
}

// table is an immutable map in which the empty value stands for absence.
type table map[string]string

func (t table) with(key, value string) table {
	next := table{}
	for k, v := range t {
		next[k] = v
	}
	if value == "" {
		delete(next, key)
	} else {
		next[key] = value
	}
	return next
}

func (t table) equals(other table) bool {
	for k, v := range t {
		if other[k] != v {
			return false
		}
	}
	return len(t) == len(other)
}

type bucket struct {
	exists  bool
	objects table
	// The value of each upload's only part, or noPart.
	uploads table
}

const noPart = "no part"

func (b bucket) equals(other bucket) bool {
	return b.exists == other.exists && b.objects.equals(other.objects) && b.uploads.equals(other.uploads)
}

// apply returns the outcome that the operation must have in this state, and the state after it.
func (b bucket) apply(op *operation) (string, bucket) {
	if !b.exists && op.Type != "create-bucket" {
		return "no-bucket", b
	}
	current := b.objects[op.Key]
	holds := op.If == "" || op.If == current || (op.If == "absent" && current == "")
	switch op.Type {
	case "create-bucket":
		b.exists = true
	case "head-bucket", "list-buckets":
	case "delete-bucket":
		if len(b.objects) > 0 {
			return "refused", b
		}
		b = bucket{}
	case "get":
		if op.Value != current {
			return "another value", b
		}
	case "list":
		if !b.objects.equals(op.Listing) {
			return "another listing", b
		}
	case "put":
		if !holds {
			return "refused", b
		}
		b.objects = b.objects.with(op.Key, op.Value)
	case "delete":
		// Deleting a missing object succeeds, whatever the condition.
		if !holds && current != "" {
			return "refused", b
		}
		b.objects = b.objects.with(op.Key, "")
	case "create-upload":
		b.uploads = b.uploads.with(op.Upload, noPart)
	case "upload-part":
		if b.uploads[op.Upload] == "" {
			return "refused", b
		}
		b.uploads = b.uploads.with(op.Upload, op.Value)
	case "complete-upload":
		if b.uploads[op.Upload] != op.Value {
			return "refused", b
		}
		b.objects, b.uploads = b.objects.with(op.Key, op.Value), b.uploads.with(op.Upload, "")
	default:
		panic("unknown operation " + op.Type)
	}
	return "ok", b
}
