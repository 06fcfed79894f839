package labtest

import (
	"strings"
	"testing"

	"github.com/onsi/gomega"
)

func TestCodeBlocksFindsEveryKindOfBlock(t *testing.T) {
	page := strings.Join([]string{
		"Text with `code`.", "", "    one", `    two \`, "      more", "",
		"1. Item", "", "   ```yaml", "   # a.yaml", "   a:", "       b: c", "   ```", "",
		"```sh", "three", "", "four", "```", "```console", "$ five", "    output", "```", "```sql", "six;", "seven;", "```",
	}, "\n")
	gomega.NewWithT(t).Expect(CodeBlocks(page)).To(gomega.Equal([]string{
		"one", "two \\\n  more", "# a.yaml\na:\n    b: c", "three", "four", "five", "six;\nseven;",
	}))
}
