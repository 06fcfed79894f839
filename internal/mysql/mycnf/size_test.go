package mycnf

import "testing"

func TestASizeIsReadAsTheServerDoes(t *testing.T) {
	for text, want := range map[string]uint64{
		"16384": 16384, "16k": 16384, "64M": 64 << 20, "2G": 2 << 30, "1T": 1 << 40, "15E": 15 << 60, "16E": 0, "1KK": 1024, "10Gi": 10 << 30, "10gb": 10 << 30,
		"10 GB": 0, "1.5G": 0, "80%": 0, "é": 0, "G": 0, "": 0, "-1": 0,
	} {
		key, got := Size(map[string]string{"Innodb-Buffer-Pool-Size": text}, "innodb_buffer_pool_size")
		if got != want || key != "Innodb-Buffer-Pool-Size" {
			t.Errorf("%q is %d of %s, want %d", text, got, key, want)
		}
	}
}
