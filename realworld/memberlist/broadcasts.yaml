# The board without faults and without repair, so that every notice depends on its broadcast. Links may lose 1 % of their packets, but
# each member that gets a notice sends it four times.
groups:
  member:
    program: .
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
