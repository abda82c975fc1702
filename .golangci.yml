version: "2"
linters:
  enable: [gocritic, revive]
  settings:
    staticcheck:
      # The usual checks, but for two that would have conditions other than they are thought, and selectors shorter.
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF1001, -QF1008]
  exclusions:
    # What is printed may fail to print, and a comment need not begin with the name.
    presets: [std-error-handling, comments]
    rules:
      - {path: guest/internal/linux/, text: var-naming} # the constants have Linux's names
      # These released names expose internal types. They are deprecated for users, and still connect our packages.
      - {linters: [staticcheck], text: "SA1019: .* is deprecated: For seedbed's own use"}
      # The wrappers return WASI's error numbers, and wiretest cannot import guest/internal.
      - path: ^(guest/(files|tcp|udp)/|guest/service/server_test|internal/inspect/wire/wiretest/)
        text: 'SA1019: .*/guest/(files|udp|wasi)"? is deprecated'
