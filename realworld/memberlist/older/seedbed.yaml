# As ../broadcasts.yaml, with v0.7.0 of hashicorp/memberlist.
groups:
  member:
    program: github.com/seedbed-sim/seedbed/realworld/memberlist
    nodes: 3
    args: -peers member1,member2,member3 -repair 0
    faults: none
clients:
  port: 8080
  consistency: eventual
  operations:
    put: PUT /notices/{key}?text={value}
    get: GET /notices/{key}
  count: 1
  rate: 16
  keys: 3
faults:
  calm: 10s # the members find each other
  time: 500ms # a later write to the same key would hide a lost one
  all_end: true
recovery: 10s
