version: 2
project_name: seedbed

builds:
  - &build
    id: seedbed
    main: ./cmd/seedbed
    binary: seedbed
    env: [CGO_ENABLED=0]
    flags: [-trimpath]
    ldflags: [-w] # no debug data; the version comes from the build information
    goos: [linux, darwin]
    goarch: [amd64, arm64]
  - <<: *build
    id: seedbed-guest
    main: ./cmd/seedbed-guest
    binary: seedbed-guest
  - <<: *build
    id: seedbed-campaign
    main: ./cmd/seedbed-campaign
    binary: seedbed-campaign

archives:
  - formats: [tar.gz]
    files: [README.md, CHANGELOG.md, CONTRIBUTING.md, LICENSE, docs]

changelog:
  disable: true # CHANGELOG.md is written by hand

release:
  draft: true
