package labtest

import "strings"

// CodeBlocks returns the code of a Markdown page: each command of an indented or sh block, each command after "$ " in a
// console block, and any other fenced block whole.
func CodeBlocks(page string) (blocks []string) {
	for _, example := range PageExamples(page) {
		blocks = append(blocks, example.Code)
	}
	return blocks
}

// PageExample is a command or manifest, with the output that a console block shows for it.
type PageExample struct{ Code, Output string }

// PageExamples returns the commands and manifests of a Markdown page, each with the output that it shows.
func PageExamples(page string) []PageExample {
	var blocks []PageExample
	lines := strings.Split(page, "\n")
	for n := 0; n < len(lines); n++ {
		indent, language, fenced := strings.Cut(lines[n], "```")
		var body []string
		switch {
		case fenced && strings.TrimSpace(indent) == "":
			for n++; n < len(lines) && lines[n] != indent+"```"; n++ {
				body = append(body, strings.TrimPrefix(lines[n], indent))
			}
		case strings.HasPrefix(lines[n], "    "):
			language = "sh"
			for ; n < len(lines) && strings.HasPrefix(lines[n], "    "); n++ {
				body = append(body, lines[n][4:])
			}
			n--
		default:
			continue
		}
		blocks = append(blocks, splitBlock(language, body)...)
	}
	return blocks
}

func splitBlock(language string, lines []string) (parts []PageExample) {
	if language != "sh" && language != "console" {
		return []PageExample{{Code: strings.Join(lines, "\n")}}
	}
	for _, line := range lines {
		command, prompted := strings.CutPrefix(line, "$ ")
		switch last := len(parts) - 1; {
		case last >= 0 && strings.HasSuffix(parts[last].Code, `\`):
			parts[last].Code += "\n" + line
		case line != "" && (prompted || language == "sh"):
			parts = append(parts, PageExample{Code: command})
		case last >= 0 && line != "":
			parts[last].Output += line + "\n"
		}
	}
	return parts
}
