package binlogindex

import (
	"fmt"
	"iter"
	"sort"
	"strconv"
	"strings"
)

// Index has the names of the binary logs, oldest first. The last file is the active one. The zero value is empty.
type Index struct {
	runs  []run
	count int
}

// run is a series of consecutively numbered files. It begins at a position of the index, and ends at the next run.
type run struct {
	position int
	first    name
}

// name is a file name or a path. digits is 0 if it does not end in a number.
type name struct {
	stem           string
	number, digits int
}

func parseName(text string) name {
	stem := strings.TrimRight(text, "0123456789")
	number, err := strconv.Atoi(text[len(stem):])
	if err != nil {
		return name{stem: text}
	}
	return name{stem, number, len(text) - len(stem)}
}

// plus returns the name that comes so many files later.
func (n name) plus(files int) name {
	n.number += files
	return n
}

func (n name) String() string {
	if n.digits == 0 {
		return n.stem
	}
	return fmt.Sprintf("%s%0*d", n.stem, n.digits, n.number)
}

// add appends count consecutive files.
func (x *Index) add(first name, count int) {
	if x.count == 0 || x.at(x.count-1).plus(1) != first {
		x.runs = append(x.runs, run{x.count, first})
	}
	x.count += count
}

func (x Index) at(position int) name {
	if position < 0 || position >= x.count {
		return name{}
	}
	r := x.runs[sort.Search(len(x.runs), func(i int) bool { return x.runs[i].position > position })-1]
	return r.first.plus(position - r.position)
}

// Len returns the number of files.
func (x Index) Len() int { return x.count }

// Name returns the name of the file at a position, without its directory; "" if there is none.
func (x Index) Name(position int) string { return x.at(position).String() }

// Oldest returns the name of the first file, or "".
func (x Index) Oldest() string { return x.Name(0) }

// Active returns the name of the last file, or "".
func (x Index) Active() string { return x.Name(x.count - 1) }

// ActiveNumber returns the number in the name of the last file, or 0.
func (x Index) ActiveNumber() int { return x.at(x.count - 1).number }

// Position returns the position of a file, or -1.
func (x Index) Position(file string) int {
	n := parseName(file)
	for _, r := range x.runs {
		if position := r.position + n.number - r.first.number; file != "" && x.at(position) == n {
			return position
		}
	}
	return -1
}

// Backward yields the names from the newest on, without those of files that are too new. It passes over them with a
// binary search, so every file after one that is too new must be too new as well. tooNew may change between two names.
func (x Index) Backward(tooNew func(file string) bool) iter.Seq[string] {
	return func(yield func(string) bool) {
		for position := x.count - 1; position >= 0; position-- {
			if tooNew(x.Name(position)) {
				position = sort.Search(position, func(i int) bool { return tooNew(x.Name(i)) }) - 1
			}
			if position < 0 || !yield(x.Name(position)) {
				return
			}
		}
	}
}
