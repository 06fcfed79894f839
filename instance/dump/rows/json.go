package rows

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
)

// jsonTypes returns an expression that is NULL if the text of the document parses into one with the same text and types.
// Otherwise it is an array of the document's type, the types of all object members, and those of all array elements.
func jsonTypes(column string) string {
	column = "t." + column
	over := func(aggregate, path string) string {
		return "(SELECT " + aggregate + " FROM JSON_TABLE(" + column + ", '" + path + "' COLUMNS (v JSON PATH '$')) AS j)"
	}
	const types, members, elements = "JSON_ARRAYAGG(JSON_TYPE(j.v))", "$**.*", "$**[*]"
	allKept := "MIN(" + keepsType("j.v") + ") IS NOT FALSE"
	plain := strings.Join([]string{keepsType(column), keepsText(column), over(allKept, members), over(allKept, elements)}, " AND ")
	return fmt.Sprintf("IF(%[1]s IS NULL OR %[2]s, NULL, JSON_ARRAY(JSON_ARRAY(JSON_TYPE(%[1]s)), %[3]s, %[4]s))",
		column, plain, over(types, members), over(types, elements))
}

// keepsType is the condition that the parser gives a value its type. It makes an integer unsigned from 2^32 on.
func keepsType(value string) string {
	return fmt.Sprintf("CASE JSON_TYPE(%[1]s) WHEN 'STRING' THEN 1 WHEN 'INTEGER' THEN %[1]s < 4294967296 WHEN 'UNSIGNED INTEGER' THEN %[1]s >= 4294967296"+
		" ELSE JSON_TYPE(%[1]s) IN ('OBJECT', 'ARRAY', 'DOUBLE', 'BOOLEAN', 'NULL') END", value)
}

func keepsText(document string) string {
	return "CAST(" + document + " AS BINARY) = CAST(" + reparsed(document) + " AS BINARY)"
}

func reparsed(document string) string { return "CAST(CAST(" + document + " AS CHAR) AS JSON)" }

// jsonNode is a value in a document.
type jsonNode struct {
	// token is the scalar, or the opening delimiter.
	token json.Token
	// keys has the name of each child of an object.
	keys     []string
	children []*jsonNode
	// sqlType is its JSON_TYPE.
	sqlType string
}

var errJSONTypes = errors.New("the types in a JSON document do not match its text")

// rebuildJSON returns an SQL expression for a document, given its text and the value of jsonTypes. exact is false if a
// value of a type that SQL cannot express became a string.
func rebuildJSON(text, types []byte) (expression string, exact bool, err error) {
	var lists [3][]string
	if err := json.Unmarshal(types, &lists); err != nil || len(lists[0]) != 1 {
		return "", false, errors.Join(errJSONTypes, err)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	root, err := parseJSON(decoder)
	if err != nil {
		return "", false, fmt.Errorf("parsing a JSON document: %w", err)
	}
	root.sqlType = lists[0][0]
	if !root.assignTypes(&lists[1], &lists[2]) || len(lists[1])+len(lists[2]) > 0 {
		return "", false, errJSONTypes
	}
	b := jsonBuilder{exact: true}
	b.write(root)
	if _, container := root.token.(json.Delim); container {
		return b.String(), b.exact, nil
	}
	return "JSON_EXTRACT(JSON_ARRAY(" + b.String() + "), '$[0]')", b.exact, nil
}

func parseJSON(d *json.Decoder) (*jsonNode, error) {
	token, err := d.Token()
	if err != nil {
		return nil, err
	}
	n := &jsonNode{token: token}
	if _, container := token.(json.Delim); !container {
		return n, nil
	}
	for d.More() {
		if token == json.Delim('{') {
			key, err := d.Token()
			if err != nil {
				return nil, err
			}
			n.keys = append(n.keys, fmt.Sprint(key))
		}
		child, err := parseJSON(d)
		if err != nil {
			return nil, err
		}
		n.children = append(n.children, child)
	}
	_, err = d.Token()
	return n, err
}

// assignTypes consumes the types in the order of the server's wildcard search: the children of each container, with the
// containers in preorder. It returns false if there are too few.
func (n *jsonNode) assignTypes(members, elements *[]string) bool {
	types := elements
	if n.token == json.Delim('{') {
		types = members
	}
	if len(*types) < len(n.children) {
		return false
	}
	for i, child := range n.children {
		child.sqlType = (*types)[i]
	}
	*types = (*types)[len(n.children):]
	for _, child := range n.children {
		if !child.assignTypes(members, elements) {
			return false
		}
	}
	return true
}

type jsonBuilder struct {
	strings.Builder
	exact bool
}

func (b *jsonBuilder) write(n *jsonNode) {
	switch token := n.token.(type) {
	case json.Delim:
		function := "JSON_ARRAY("
		if token == '{' {
			function = "JSON_OBJECT("
		}
		b.WriteString(function)
		for i, child := range n.children {
			if i > 0 {
				b.WriteByte(',')
			}
			if token == '{' {
				b.WriteString(schema.TextLiteral(n.keys[i]) + ",")
			}
			b.write(child)
		}
		b.WriteByte(')')
	case json.Number:
		b.WriteString(numberLiteral(token.String(), n.sqlType))
	case string:
		b.writeString(token, n.sqlType)
	case bool:
		b.WriteString("CAST('" + strconv.FormatBool(token) + "' AS JSON)")
	default:
		b.WriteString("NULL")
	}
}

func (b *jsonBuilder) writeString(text, sqlType string) {
	switch sqlType {
	case "STRING":
		b.WriteString(schema.TextLiteral(text))
	case "DATE":
		b.WriteString("CAST(" + schema.TextLiteral(text) + " AS DATE)")
	case "TIME":
		b.WriteString("CAST(" + schema.TextLiteral(text) + " AS TIME(6))")
	case "DATETIME", "TIMESTAMP":
		b.WriteString("CAST(" + schema.TextLiteral(text) + " AS DATETIME(6))")
	default:
		// The text names the column type that the value came from. A literal is a VARBINARY, which is type 15.
		encoded, varbinary := strings.CutPrefix(text, "base64:type15:")
		if raw, err := base64.StdEncoding.DecodeString(encoded); varbinary && err == nil {
			b.Write(schema.AppendBinary(nil, raw))
			return
		}
		b.exact = false
		b.WriteString(schema.TextLiteral(text))
	}
}

func numberLiteral(text, sqlType string) string {
	switch {
	case sqlType == "DOUBLE" && !strings.ContainsAny(text, "eE"):
		return text + "e0"
	case sqlType == "DECIMAL" && !strings.Contains(text, "."):
		return "CAST(" + text + " AS DECIMAL(65))"
	case sqlType == "UNSIGNED INTEGER":
		return "CAST(" + text + " AS UNSIGNED)"
	}
	return text
}
