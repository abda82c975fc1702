"""Reaches S3 with OpenSSL, through the system's bundle and through its directory of roots."""
import os
import ssl
import time
import urllib.request

del os.environ["SSL_CERT_FILE"]
for version, roots in ((ssl.TLSVersion.TLSv1_3, {}), (ssl.TLSVersion.TLSv1_2, {"capath": "/etc/ssl/certs"})):
    context = ssl.create_default_context(**roots)
    context.maximum_version = version
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    context.load_cert_chain("/etc/ssl/seedbed/tls.crt", "/etc/ssl/seedbed/tls.key")
    request = urllib.request.Request("https://logs.s3:9000/a", b"x" * 50000, method="PUT")
    print(version.name, urllib.request.urlopen(request, context=context).status, flush=True)
print("bundled", open("/etc/ssl/certs/ca-certificates.crt").read().count(open("/etc/ssl/seedbed/ca.crt").read()), flush=True)
time.sleep(3600)
