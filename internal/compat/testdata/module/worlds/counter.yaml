{"program": "../store", "nodes": 1,
 "clients": {"port": 80, "model": "counter", "operations": {"add": "POST /{key}", "read": "GET /{key}"}}}
