version: "2"
run:
  timeout: 1h
  # Two checkouts may be looked at side by side.
  allow-parallel-runners: true
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
linters:
  default: none
  enable:
  - containedctx
  - contextcheck
  - depguard
  - dupl
  - errcheck
  - errorlint
  - exhaustive
  - forbidigo
  - funlen
  - gocognit
  - gocritic
  - gocyclo
  - govet
  - importas
  - interfacebloat
  - modernize
  - nestif
  - nilerr
  - noctx
  - nolintlint
  - revive
  - staticcheck
  - thelper
  - unparam
  - unused
  - usetesting
  settings:
    modernize:
      # The packaged and the compiled linter disagree about this check.
      disable: [stringsbuilder]
    depguard:
      rules:
        instance:
          list-mode: lax
          files: ["**/instance/**/*.go"]
          deny:
          - {pkg: cnmsql.co/operator/controllers, desc: an instance knows nothing of the operator}
          - {pkg: cnmsql.co/operator/webhooks, desc: an instance knows nothing of the operator}
          - {pkg: cnmsql.co/operator/plugin, desc: an instance knows nothing of the plugin}
        assertions:
          list-mode: lax
          files: ["$test"]
          deny:
          - {pkg: github.com/stretchr/testify, desc: standard testing with gomega where waiting}
          - {pkg: github.com/onsi/ginkgo, desc: standard testing with gomega where waiting}
    errcheck:
      # What is only read may be closed without asking; a file that was written is closed by code that looks.
      exclude-functions:
      - (*database/sql.DB).Close
      - (*database/sql.Rows).Close
      - (*os.File).Close
      - (net.Listener).Close
    exhaustive:
      default-signifies-exhaustive: true
    forbidigo:
      analyze-types: true
      forbid:
      - {pattern: '^os\.(Getenv|LookupEnv)$', msg: only the programs in cmd read the environment}
      - {pattern: '^fmt\.Print(|f|ln)$', msg: 'log with logr, or write to the given io.Writer'}
    funlen:
      lines: 80
      statements: 50
      ignore-comments: true
    # A switch that lists situations counts each of them, and is no harder to read for it: hence not 20 and 15.
    gocognit:
      min-complexity: 28
    gocyclo:
      min-complexity: 22
    importas:
      alias:
      - {pkg: cnmsql.co/operator/api/v1alpha1, alias: api}
      - {pkg: k8s.io/api/core/v1, alias: corev1}
      - {pkg: k8s.io/apimachinery/pkg/apis/meta/v1, alias: metav1}
      - {pkg: k8s.io/apimachinery/pkg/api/errors, alias: apierrors}
    interfacebloat:
      max: 8
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF*] # QF are matters of taste
    thelper:
      # Closures of synctest bubbles are the test itself.
      test: {begin: false}
      tb: {name: false, begin: false}
      fuzz: {name: false}
    usetesting:
      # t.TempDir is longer than the path of a socket may be.
      os-mkdir-temp: false
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
      - name: argument-limit
        arguments: [6]
      - name: blank-imports
      - name: context-as-argument
      - name: error-naming
      - name: error-return
      - name: error-strings
      - name: errorf
      - name: exported
      - name: increment-decrement
      - name: indent-error-flow
      - name: receiver-naming
      - name: superfluous-else
      - name: unreachable-code
      - name: unused-parameter
      - name: var-naming
  exclusions:
    generated: strict
    rules:
    # Tables, worlds and long scenarios are what tests are made of.
    - path: _test\.go
      linters: [dupl, errcheck, exhaustive, funlen, gocognit, gocyclo, nestif, noctx, unparam, forbidigo, contextcheck, containedctx]
    - path: _test\.go
      linters: [revive]
      text: (dot-imports|exported|argument-limit|unused-parameter)
    - path: (cmd|framework)/ # what the end-to-end tests use finds programs as a shell does
      linters: [forbidigo]
      text: only the programs
    # Support for tests.
    - path: (mysqltest|fakeapi|apitest|agenttest|labtest)/
      linters: [errcheck, forbidigo, noctx, thelper]
    # A program for the terminal, which mostly closes what it has read.
    - path: e2e/lab/
      linters: [errcheck, forbidigo]
    # To stop a server cleanly takes time of its own, after the context that ended it has ended.
    - path: instance/
      linters: [contextcheck]
formatters:
  enable:
  - gci
  - gofmt
  settings:
    gci:
      sections:
      - standard
      - default
      - prefix(cnmsql.co/operator)
