package archivefeed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/server/mysqld"
)

// RunReader is the process that Process.Command starts. It answers the requests on descriptor 3 on descriptor 4, until
// the manager closes the first. Both ends are the same program, so the messages are no API.
func RunReader(ctx context.Context) error {
	requests, replies := json.NewDecoder(os.NewFile(3, "requests")), json.NewEncoder(os.NewFile(4, "replies"))
	r := Reader{Open: store.Open}
	for ctx.Err() == nil {
		var q Request
		if err := requests.Decode(&q); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("only the instance manager can start the archive reader: %w", err)
		}
		if err := replies.Encode(r.Read(ctx, q)); err != nil {
			return fmt.Errorf("answering the instance manager: %w", err)
		}
	}
	return nil
}

// Process is a Reader in a child process, which starts with the first request. It is not safe for concurrent use.
type Process struct {
	// Command is the program that calls RunReader.
	Command func() mysqld.Command
	Reaper  *mysqld.Reaper
	Log     logr.Logger

	child             *mysqld.Process
	requests, replies *os.File
	decoder           *json.Decoder
}

// Read implements Archive. It kills the child when ctx ends.
func (p *Process) Read(ctx context.Context, q Request) Reply {
	reply, err := p.exchange(ctx, q)
	if err != nil {
		p.Close()
		return Reply{Problem: problemOf(fmt.Errorf("running the archive reader: %w", err))}
	}
	return reply
}

func (p *Process) exchange(ctx context.Context, q Request) (reply Reply, err error) {
	if p.child == nil {
		if err := p.start(); err != nil {
			return reply, err
		}
	}
	requests, replies := p.requests, p.replies
	stop := context.AfterFunc(ctx, func() {
		_, _ = requests.SetDeadline(time.Now()), replies.SetDeadline(time.Now()) // They may be closed by now.
	})
	if err = json.NewEncoder(requests).Encode(q); err == nil {
		err = p.decoder.Decode(&reply)
	}
	if !stop() {
		err = context.Cause(ctx)
	}
	return reply, err
}

func (p *Process) start() error {
	if p.Command == nil {
		return errors.New("this manager is not set up to follow an archive")
	}
	in, requests, err := os.Pipe()
	if err != nil {
		return err
	}
	defer in.Close()
	replies, out, err := os.Pipe()
	if err != nil {
		return errors.Join(err, requests.Close())
	}
	defer out.Close()
	command := p.Command()
	command.Files, command.Output = []*os.File{in, out}, func(line string) { p.Log.Info(line) }
	if p.child, err = p.Reaper.Start(command); err != nil {
		p.child = nil
		return errors.Join(err, requests.Close(), replies.Close())
	}
	p.requests, p.replies, p.decoder = requests, replies, json.NewDecoder(replies)
	return nil
}

// Close implements Archive. It kills the child, if there is one.
func (p *Process) Close() {
	if p.child == nil {
		return
	}
	if err := errors.Join(p.child.Kill(), p.requests.Close(), p.replies.Close()); err != nil {
		p.Log.Error(err, "stopping the archive reader")
	}
	p.child = nil
}
