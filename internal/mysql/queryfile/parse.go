package queryfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"go.yaml.in/yaml/v3"

	"cnmsql.co/operator/internal/protocol"
)

// Parse returns the valid queries of a file in their order, and one error for each query that it leaves out, or for
// the file as a whole.
func Parse(text []byte) (queries []protocol.CustomQuery, problems []error) {
	root, err := document(text)
	if err != nil {
		return nil, []error{err}
	}
	if root == nil {
		return nil, nil
	}
	if root.Kind != yaml.MappingNode {
		return nil, []error{errors.New("the file must be a map from query names to definitions")}
	}
	if len(root.Content)/2 > MaxQueries {
		return nil, []error{fmt.Errorf("the file has more than %d queries", MaxQueries)}
	}
	for i := 0; i+1 < len(root.Content); i += 2 {
		key := root.Content[i]
		q := protocol.CustomQuery{Name: key.Value}
		if err = readQuery(&q, root.Content[i+1]); err == nil {
			err = Check(q)
		}
		switch {
		case err == nil:
			queries = append(queries, q)
		case validName(q.Name):
			problems = append(problems, fmt.Errorf("query %s: %w", q.Name, err))
		default:
			problems = append(problems, fmt.Errorf("line %d: %w", key.Line, errName))
		}
	}
	return queries, problems
}

// document returns nil for a file without content.
func document(text []byte) (*yaml.Node, error) {
	var root *yaml.Node
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var next yaml.Node
		switch err := decoder.Decode(&next); {
		case errors.Is(err, io.EOF):
			return root, nil
		case err != nil:
			return nil, fmt.Errorf("%.200s", err.Error())
		case len(next.Content) == 0 || next.Content[0].Tag == "!!null":
		case root != nil:
			return nil, errors.New("the file has more than one YAML document: remove the line ---")
		default:
			root = next.Content[0]
		}
	}
}

func readQuery(q *protocol.CustomQuery, node *yaml.Node) error {
	return fields(node, "query, database, primary and metrics", map[string]func(*yaml.Node) error{
		"query":    scalar(&q.SQL, "text"),
		"database": scalar(&q.Database, "text"),
		"primary":  scalar(&q.Primary, "true or false"),
		"metrics":  func(n *yaml.Node) error { return readColumns(q, n) },
	})
}

func readColumns(q *protocol.CustomQuery, list *yaml.Node) error {
	const form = "must be a list of items such as total: {usage: GAUGE}"
	if list.Kind != yaml.SequenceNode {
		return errors.New(form)
	}
	if len(list.Content) > maxColumns {
		return errColumns
	}
	for _, item := range list.Content {
		if item = resolve(item); item.Kind != yaml.MappingNode || len(item.Content) != 2 {
			return fmt.Errorf("line %d: %s", item.Line, form)
		}
		c := protocol.QueryColumn{Name: item.Content[0].Value}
		err := fields(item.Content[1], "usage and description", map[string]func(*yaml.Node) error{
			"usage": scalar(&c.Usage, "text"), "description": scalar(&c.Help, "text"),
		})
		if err != nil {
			return err
		}
		q.Columns = append(q.Columns, c)
	}
	return nil
}

// fields reads a map. Each key may occur once, and must have a reader.
func fields(node *yaml.Node, known string, readers map[string]func(*yaml.Node) error) error {
	if node = resolve(node); node.Kind != yaml.MappingNode {
		return fmt.Errorf("line %d: expected a map with the fields %s", node.Line, known)
	}
	for i := 0; i+1 < len(node.Content); i += 2 {
		key := node.Content[i]
		read := readers[key.Value]
		if read == nil {
			return fmt.Errorf("line %d: unknown or repeated field; the fields are %s", key.Line, known)
		}
		delete(readers, key.Value)
		if err := read(resolve(node.Content[i+1])); err != nil {
			return fmt.Errorf("%s: %w", key.Value, err)
		}
	}
	return nil
}

func scalar[T any](into *T, expected string) func(*yaml.Node) error {
	return func(n *yaml.Node) error {
		if n.Kind != yaml.ScalarNode || n.Decode(into) != nil {
			return errors.New("must be " + expected)
		}
		return nil
	}
}

// resolve follows an alias. The depth of a file is fixed, so aliases cannot multiply the work.
func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode && n.Alias != nil {
		return n.Alias
	}
	return n
}
