# A ZooKeeper ensemble. The JVM's flags shorten its start, which takes most of a run's CPU time.
command: >-
  java -Xmx64m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData
  -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar
  org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zoo.cfg
nodes: 3
files: {/etc/zoo.cfg: zoo.cfg, /data/myid: myid}
output:
  - {match: "Peer state changed: leading - broadcast", role: leader}
clients:
  program: ./client
  operations: [get, put]
  rate: 10
faults: {calm: 1s, time: 5s, density: 30} # each crash costs the start of a JVM
