package protocol

import "testing"

func TestEndedBoot(t *testing.T) {
	for _, test := range []struct{ message, boot, rest string }{
		{"", "", ""},
		{"the volume is locked", "", "the volume is locked"},
		{EndedMessage("7c9e"), "7c9e", ""},
		{EndedMessage("7c9e") + "instance: no API server\n", "7c9e", "instance: no API server\n"},
		{"out of memory: " + EndedMessage("7c9e"), "7c9e", "out of memory: "},
		{"ager 7c9e\npanic: oh\n", "", "ager 7c9e\npanic: oh\n"},
	} {
		if boot, rest := EndedBoot(test.message); boot != test.boot || rest != test.rest {
			t.Errorf("%q: %q and %q, want %q and %q", test.message, boot, rest, test.boot, test.rest)
		}
	}
}
