// Package admission has only tests. They run the CRDs, webhooks and admission policies together on envtest.
package admission
