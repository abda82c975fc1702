program: .
nodes: 1
args: misbehave
output: [{match: script, never: "it prints no ``` @markup"}]
# ````
# @everyone <img src=x> [a link](https://example.com)
