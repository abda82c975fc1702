#!/usr/bin/python3
"""A key-value server with one thread for each connection and one file for each key. Usage: server.py ADDRESS"""

import os
import sys
import threading
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

# Held until a write is durable, so that no read returns a value that a crash can undo.
lock = threading.Lock()
directory = os.open(".", os.O_RDONLY)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        file = self.locate_value()
        with lock:
            value = file.read_bytes() if file.exists() else b""
        self.send_value(value)

    def do_PUT(self):
        length = int(self.headers["Content-Length"])
        value = self.rfile.read(length)
        if len(value) < length:  # the client has gone
            return
        with lock, open("pending", "wb") as pending:
            pending.write(value)
            pending.flush()
            os.fsync(pending)
            os.rename(pending.name, self.locate_value())
            os.fsync(directory)
        self.send_value(b"")

    def locate_value(self):
        return Path(os.path.basename(self.path) + ".value")

    def send_value(self, value):
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Length", len(value))
        self.end_headers()
        self.wfile.write(value)


os.fsync(directory)  # the previous process may have been killed right after a rename
ThreadingHTTPServer((sys.argv[1], 8080), Handler).serve_forever()
