package doccheck

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"cnmsql.co/operator/plugin/cmd"
)

// The commands and flags in plugin.md are generated from the plugin's help.
func TestPluginPageListsTheCommands(t *testing.T) {
	var b strings.Builder
	root := cmd.New(cmd.Options{})
	for _, verb := range root.Commands() {
		describe(&b, verb)
	}
	generated(t, "reference/plugin.md", "verbs", statedOnce.Replace(b.String()))
}

// commonFlags matches the rows of the flags that the page explains above the commands, with their usual help texts.
var commonFlags = map[*regexp.Regexp]string{
	regexp.MustCompile(`.*--yes. \| do not ask for confirmation \|`):                                        " [--yes]",
	regexp.MustCompile(`.*--output json.* \| output format \(default: text\) \|`):                           " [-o json|yaml]",
	regexp.MustCompile(`.*--timeout .* \| how long to wait; the operation continues .*default: (\w+)\) \|`): " [--timeout=$1]",
}

// inUsage returns how the usage line shows the flag of a row, or "" if the flag needs its row.
func inUsage(row string) string {
	for pattern, short := range commonFlags {
		if pattern.MatchString(row) {
			return pattern.ReplaceAllString(row, short)
		}
	}
	return ""
}

// program is the prefix of each command line.
const program = "kubectl cnmsql "

// statedOnce removes the help texts that many commands share. The page has them above the commands.
var statedOnce = strings.NewReplacer(
	" CLUSTER is optional if the namespace has only one.", "",
	" INSTANCE is a name (demo-2) or a number (2).", "",
	" Without --wait the command only submits the request; the operator reports a refusal in an event.", "",
	" Requires kubectl in the PATH and permission to create pods/exec.", "",
	" Reading the store requires kubectl in the PATH and permission to create pods/exec.", "",
)

func describe(b *strings.Builder, c *cobra.Command) {
	if !c.HasSubCommands() || strings.Contains(c.Use, " ") { // skip a command that only groups subcommands
		describeOne(b, c)
	}
	for _, sub := range c.Commands() {
		describe(b, sub)
	}
}

func describeOne(b *strings.Builder, c *cobra.Command) {
	usage := strings.TrimSuffix(c.UseLine(), " [flags]")
	var flags []string
	for _, row := range flagRows(c) {
		if short := inUsage(row); short != "" {
			usage += short
		} else {
			flags = append(flags, row)
		}
	}
	name := strings.TrimPrefix(c.CommandPath(), program)
	fmt.Fprintf(b, "### %s\n\n    kubectl cnmsql %s\n\n%s\n", name, strings.TrimPrefix(usage, program), oneLine(c))
	if c.Example != "" {
		fmt.Fprintf(b, "\n```\n%s\n```\n", strings.ReplaceAll(c.Example, "\n  ", "\n")[2:])
	}
	if len(flags) > 0 {
		fmt.Fprintf(b, "\n| | |\n| --- | --- |\n%s\n", strings.Join(flags, "\n"))
	}
	b.WriteString("\n")
}

// flagRows returns a table row for each of the command's own flags.
func flagRows(c *cobra.Command) []string {
	var flags []string
	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Name == "help" || f.Hidden {
			return
		}
		short := ""
		if f.Shorthand != "" {
			short = "`-" + f.Shorthand + "`, "
		}
		kind, usage := pflag.UnquoteUsage(f)
		if kind != "" {
			kind = " " + strings.ReplaceAll(kind, "|", `\|`) // escaped for the Markdown table
		}
		text := fmt.Sprintf("| %s`--%s%s` | %s |", short, f.Name, kind, usage)
		switch f.DefValue {
		case "", "false", "[]", "0", "0s", "-1":
		default:
			text = strings.TrimSuffix(text, " |") + fmt.Sprintf(" (default: %s) |", f.DefValue)
		}
		flags = append(flags, text)
	})
	return flags
}

func oneLine(c *cobra.Command) string {
	text := c.Long
	if text == "" {
		text = c.Short + "."
	}
	return strings.ReplaceAll(text, "\n", " ")
}
