name: seedbed sweep
description: Sweep seeds of a cluster spec or of your own scenarios, upload the findings, and write a job summary.
inputs:
  scenarios:
    description: Cluster specs or scenario names, separated by spaces or newlines.
    default: seedbed.yaml
  minutes:
    description: How long to sweep.
    default: "5"
  command:
    description: A command built on cli.Main, such as "go run ./sim", for scenarios of your own. By default seedbed itself.
    default: ""
  working-directory:
    description: The directory to run in.
    default: .
  artifact:
    description: The name of the artifact with the findings and the JUnit report.
    default: seedbed-findings
runs:
  using: composite
  steps:
    - name: Sweep
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        SWEEP_SCENARIOS: ${{ inputs.scenarios }}
        SWEEP_MINUTES: ${{ inputs.minutes }}
        SWEEP_COMMAND: ${{ inputs.command }}
        SWEEP_JOB_INDEX: ${{ strategy.job-index }}
      run: '"$GITHUB_ACTION_PATH/.github/sweep"'
    - name: Upload findings
      if: ${{ !cancelled() }}
      uses: actions/upload-artifact@v4
      with:
        name: ${{ inputs.artifact }}
        path: ${{ inputs.working-directory }}/findings
        if-no-files-found: ignore
