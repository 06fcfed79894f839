package top

import (
	"context"
	"io"
	"sync"

	tea "charm.land/bubbletea/v2"
)

const framesPerSecond = 20

// Show runs the dashboard on a terminal until the user quits or ctx ends. It reads keys from standard input.
func (c Collector) Show(ctx context.Context, terminal io.Writer, screen Screen) error {
	var collecting sync.WaitGroup
	defer collecting.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p := tea.NewProgram(&program{screen: screen}, tea.WithOutput(terminal), tea.WithoutSignalHandler(), tea.WithFPS(framesPerSecond))
	defer context.AfterFunc(ctx, p.Quit)()
	collecting.Go(func() { c.follow(ctx, func(e Event) { p.Send(e) }) })
	_, err := p.Run()
	return err
}

// program adapts the dashboard to Bubble Tea.
type program struct {
	model  Model
	screen Screen
}

func (*program) Init() tea.Cmd { return nil }

func (p *program) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case Event:
		p.model.Apply(msg)
	case tea.WindowSizeMsg:
		p.screen.Width, p.screen.Height = msg.Width, msg.Height
	case tea.KeyPressMsg:
		if key := msg.String(); key == "q" || key == "ctrl+c" {
			return p, tea.Quit
		}
		p.screen = p.screen.Press(msg.String(), p.model.Report())
	}
	return p, nil
}

func (p *program) View() tea.View {
	v := tea.NewView(p.screen.Frame(p.model.Report()))
	v.AltScreen = true
	return v
}
