package grants

import "testing"

func TestAHostIncludesOnlyHostsWhoseClientsAllMatchIt(t *testing.T) {
	for _, tc := range []struct {
		wide, narrow string
		want         bool
	}{
		{"", "localhost", true}, {"%", "10.0.0.0/8", true}, {"10.%", "10.1.0.0/255.255.0.0", true}, {"10.0.0.0/8", "10.1.%", true},
		{"10.1.0.0/16", "10.1.2.3", true}, {"%.example.com", "Web.example.com", true}, {"fd00:%", "fd00::1", true},
		{"10.%", "%", false}, {"10.1.%", "10.0.0.0/8", false}, {"10.1.%", "10.10.%", false}, {"10.1.2._", "10.1.2.%", false},
	} {
		if got := HostIncludes(tc.wide, tc.narrow); got != tc.want {
			t.Errorf("%q includes %q: got %t, want %t", tc.wide, tc.narrow, got, tc.want)
		}
	}
}

func TestAClientMayMatchAHostUnlessItsAddressRulesThatOut(t *testing.T) {
	for client, want := range map[string]bool{"10.1.2.3:4567": true, "web.example.com:4567": true, "10.2.0.1:4567": false, "::1:4567": false, "localhost": false} {
		if got := MayMatch("10.1.0.0/16", client); got != want {
			t.Errorf("%s may match 10.1.0.0/16: got %t, want %t", client, got, want)
		}
	}
}
