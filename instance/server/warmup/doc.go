// Package warmup loads the primary's hot indexes into the buffer pool of a replica that has just started, so that it can
// take over without reading them from disk.
//
// Page numbers differ between instances, so the primary only reports how many pages of each index it has in memory. The
// replica reads as many from the end of that index, where the newest rows usually are. It fills only free pages.
//
// A scan holds a metadata lock and uses the disk. So it is killed when the primary changes or replication falls behind.
package warmup
