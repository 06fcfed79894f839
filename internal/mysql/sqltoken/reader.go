package sqltoken

// Reader is a position in a statement. It passes over white space and comments, and reads the content of version
// comments. To look ahead, copy it.
type Reader struct {
	// Token is the current one, which is not taken yet.
	Token
	// Taken is the offset at which the previous token ends.
	Taken int
	// AfterComment is whether a comment of any kind began before the current token.
	AfterComment bool
	// AfterVersionComment is whether a version comment did. The server may then have read other tokens.
	AfterVersionComment bool

	lexer     Lexer
	statement string
}

// Reader returns a Reader at the first token of a statement.
func (m Mode) Reader(statement string) *Reader {
	r := &Reader{lexer: Lexer{Mode: m}, statement: statement}
	r.Advance()
	return r
}

// Done reports whether no token is left.
func (r *Reader) Done() bool { return r.Kind == End }

// Advance takes the current token.
func (r *Reader) Advance() {
	r.Taken = r.End()
	for {
		switch r.Token = r.lexer.tokenAt(r.statement, r.End()); r.Kind {
		case Space, VersionEnd:
		case LineComment, BlockComment:
			r.AfterComment = true
		case VersionStart:
			r.AfterComment, r.AfterVersionComment = true, true
		default:
			return
		}
	}
}

// Take takes a sequence of keywords or symbols, all or none.
func (r *Reader) Take(sequence ...string) bool {
	try := *r
	for _, word := range sequence {
		if !try.TakeAny(word) {
			return false
		}
	}
	*r = try
	return true
}

// TakeAny takes the current token if it is one of these keywords or symbols.
func (r *Reader) TakeAny(words ...string) bool {
	found := r.Is(words...)
	if found {
		r.Advance()
	}
	return found
}

// Skip takes tokens for as long as they are among these keywords or symbols.
func (r *Reader) Skip(words ...string) {
	for r.Is(words...) {
		r.Advance()
	}
}

// SkipPast takes everything up to and including a sequence, and reports whether it occurs.
func (r *Reader) SkipPast(sequence ...string) bool {
	for ; !r.Done(); r.Advance() {
		if r.Take(sequence...) {
			return true
		}
	}
	return false
}

// TakeName takes a word or a complete quoted name, and returns its value.
func (r *Reader) TakeName() (name string, ok bool) {
	if r.Kind != Word && r.Kind != QuotedName || r.Unclosed {
		return "", false
	}
	name = r.Value()
	r.Advance()
	return name, true
}

// Since returns the text from an offset to the end of the last token that was taken.
func (r *Reader) Since(start int) string { return r.statement[start:max(start, r.Taken)] }
