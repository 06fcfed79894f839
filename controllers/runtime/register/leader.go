package register

// The code in leader*.go elects the operator that reconciles, and turns a leader that loses its lease into the standby.
//
// controller-runtime cannot restart what it has stopped, so all controllers run in every operator and a Gate decides
// whether their passes do anything. A term is the time from an election to the loss of the lease.
//
// Invariants:
//   - A write starts only within 5 s of the start of a successful renewal, which is before any standby may take over.
//     Otherwise it waits for the next renewal or the end of the term.
//   - A term ends as soon as the Lease names another holder, or after 10 s without a renewal. Its work is cancelled
//     and has returned before the next term begins or the Lease is released.
//
// A write that has started can still arrive late. ADR 22 explains why that is safe.
