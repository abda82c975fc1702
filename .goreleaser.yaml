version: 2
project_name: seedbed
dist: dist/release

# The manual's commands and links need the examples and the source, so each archive has all tracked files.
before:
  hooks:
    - rm -rf dist/source
    - git checkout-index --all --prefix=dist/source/

builds:
  - &build
    id: seedbed
    main: ./cmd/seedbed
    binary: bin/seedbed
    env: [CGO_ENABLED=0]
    flags: [-trimpath, -buildvcs=true] # even if GOFLAGS disables it
    ldflags: [-w] # no debug data; the version comes from the build information
    goos: [linux, darwin]
    goarch: [amd64, arm64]
  - <<: *build
    id: seedbed-guest
    main: ./cmd/seedbed-guest
    binary: bin/seedbed-guest
  - <<: *build
    id: seedbed-campaign
    main: ./cmd/seedbed-campaign
    binary: bin/seedbed-campaign

archives:
  - formats: [tar.gz]
    wrap_in_directory: seedbed # the name of a clone, which the tutorials use
    files:
      - {src: dist/source, dst: .}

changelog:
  disable: true # CHANGELOG.md is written by hand

release:
  draft: true
