package mycnf

import (
	"slices"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestAResizeKeepsStartupOptionsWhereItCan(t *testing.T) {
	server, err := flavor.Detect("8.0.40")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		from, to, pool uint64 // MiB
		restart        []string
	}{
		{1024, 2048, 768, nil},
		{2048, 16384, 7168, nil},
		{8192, 16384, 6912, nil},
		{16384, 8192, 3584, nil},
		{16384, 2048, 768, []string{"innodb_buffer_pool_instances"}},
		{2048, 1024, 256, []string{"replica_parallel_workers"}},
	} {
		in := Input{Server: server, MemoryLimitBytes: c.from << 20, Tuning: Tuning{V1: true, Volume: Volume{Size: 1 << 40, Free: 1 << 40}}}
		before := slices.Concat(in.defaults(), in.tuning())
		in.InitialMemory = in.Memory()
		if !slices.Equal(before, slices.Concat(in.defaults(), in.tuning())) {
			t.Errorf("%d MiB: the options change without a resize", c.from)
		}
		in.MemoryLimitBytes = c.to << 20
		var restart []string
		for _, s := range slices.Concat(in.defaults(), in.tuning()) {
			if !slices.Contains(before, s) && s.key != "innodb_buffer_pool_size" {
				restart = append(restart, s.key)
			}
		}
		if pool := in.Memory().Pool >> 20; pool != c.pool || !slices.Equal(restart, c.restart) {
			t.Errorf("%d to %d MiB: pool of %d MiB, changed %q", c.from, c.to, pool, restart)
		}
	}
}

func TestSettingThePoolSizeKeepsTheRunningPodsPoolInstances(t *testing.T) {
	server, err := flavor.Detect("8.0.40")
	if err != nil {
		t.Fatal(err)
	}
	isInstances := func(s setting) bool { return s.key == "innodb_buffer_pool_instances" }
	for _, c := range []struct {
		limit uint64 // MiB
		pool  string
		kept  bool
	}{{1536, "256M", true}, {16384, "7G", true}, {16384, "512M", false}, {16384, "5000M", false}} {
		in := Input{Server: server, MemoryLimitBytes: c.limit << 20}
		in.InitialMemory = in.Memory()
		before := in.defaults()[slices.IndexFunc(in.defaults(), isInstances)]
		in.Parameters = map[string]string{"innodb_buffer_pool_size": c.pool}
		if slices.Contains(in.defaults(), before) != c.kept {
			t.Errorf("%d MiB with a pool of %s: %v, before %v", c.limit, c.pool, in.defaults(), before)
		}
		if in.InitialMemory = in.Memory(); slices.ContainsFunc(in.defaults(), isInstances) {
			t.Errorf("a new Pod with a pool of %s has %v", c.pool, in.defaults())
		}
	}
}
