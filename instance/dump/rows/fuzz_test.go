package rows

import (
	"encoding/json"
	"strings"
	"testing"
)

func FuzzValidJSONIsReadToItsEnd(f *testing.F) {
	f.Add(`{"a":[1,2.5e3,null,{"b":"c"}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		d := json.NewDecoder(strings.NewReader(text))
		d.UseNumber()
		if _, err := parseJSON(d); json.Valid([]byte(text)) && (err != nil || strings.TrimSpace(text[d.InputOffset():]) != "") {
			t.Fatalf("got %+v, %+v", d.InputOffset(), err)
		}
	})
}
