# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a node accepts exactly the valid tokens of another library (PyJWT), and that of Argon2's authors accepts its hashes.
Method: the fleet example runs with an identity provider on loopback."""
import base64
import hashlib
import hmac
import http.server
import json
import os
import pathlib
import re
import resource
import subprocess
import threading
import time
import unittest

import argon2
import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa
from cryptography.hazmat.primitives.hashes import SHA256

from nodes import Launched, until
from web import fetch


def base64url(data):
    return base64.urlsafe_b64encode(data if isinstance(data, bytes) else json.dumps(data).encode()).rstrip(b"=").decode()


class Logins(unittest.TestCase):
    def setUp(self):
        self.published = published = []

        class Provider(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(json.dumps({"keys": published}).encode())

            def log_message(self, *_):
                pass

        provider = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Provider))
        threading.Thread(target=provider.serve_forever, daemon=True).start()
        self.addCleanup(provider.shutdown)
        self.issuer = f"http://127.0.0.1:{provider.server_port}"
        self.cluster = self.enterContext(Launched(os.environ["FLEET"], 1, "--partner-url", self.issuer, lines=False))

    def publish(self, key, algorithm, **members):
        public = jwt.algorithms.get_default_algorithms()[algorithm].to_jwk(key.public_key())
        self.published.append(json.loads(public) | members)
        return key

    def claims(self, **changes):
        claims = {"iss": self.issuer, "aud": "fleet", "sub": "bo", "exp": time.time() + 600} | changes
        return {name: value for name, value in claims.items() if value is not None}

    def call(self, token, method="GET", path="/export/orders", body=None):
        return fetch(self.cluster.http(1), method, path, body, {"Authorization": "Bearer " + token})

    def test_every_algorithm_with_public_keys_is_accepted(self):
        keys = dict.fromkeys(["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"], rsa.generate_private_key(65537, 2048))
        for algorithm, curve in (("ES256", ec.SECP256R1), ("ES384", ec.SECP384R1), ("ES512", ec.SECP521R1)):
            keys[algorithm] = ec.generate_private_key(curve())
        keys["EdDSA"] = ed25519.Ed25519PrivateKey.generate()
        self.published += [{"kty": "future"}, "junk", {"kty": "EC", "crv": "P-256", "x": "AQ", "y": "AQ"}]
        for algorithm, key in keys.items():
            self.publish(key, algorithm, kid=algorithm, alg=algorithm)
        for algorithm, key in keys.items():
            for headers in ({"kid": algorithm}, {}):
                token = jwt.encode(self.claims(aud=["other", "fleet"], nbf=int(time.time())), key, algorithm, headers)
                self.assertEqual(self.call(token).status, 200, algorithm)
            for position in (-8, token.index(".") + 20):
                altered = token[:position] + ("B" if token[position] == "A" else "A") + token[position + 1:]
                self.assertEqual(self.call(altered).status, 401, algorithm)

    def test_invalid_tokens_are_refused_and_reach_no_log(self):
        key = self.publish(rsa.generate_private_key(65537, 2048), "RS256", kid="k", alg="RS256")
        weak = self.publish(rsa.generate_private_key(65537, 1024), "RS256", kid="weak")
        encrypting = self.publish(ec.generate_private_key(ec.SECP256R1()), "ES256", kid="enc", use="enc", key_ops=["encrypt"])
        self.publish(ec.generate_private_key(ec.SECP256R1()), "ES256", kid="curve")
        self.published.append({"kty": "oct", "kid": "shared", "k": base64url(b"secret")})
        stranger = ec.generate_private_key(ec.SECP256R1())
        pem = key.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)

        def signed(**changes):
            return jwt.encode(self.claims(**changes), key, "RS256", {"kid": "k"})

        def forged(header, sign):
            text = base64url(header) + "." + base64url(self.claims())
            return text + "." + base64url(sign(text.encode()))

        valid = signed()
        own_key = json.loads(jwt.algorithms.ECAlgorithm.to_jwk(stranger.public_key()))
        tokens = {
            "none": forged({"alg": "none"}, lambda _: b""),
            "None": forged({"alg": "None", "kid": "k"}, lambda _: b""),
            "the public key as a secret": forged({"alg": "HS256", "kid": "k"}, lambda text: hmac.digest(pem, text, hashlib.sha256)),
            "a published secret": jwt.encode(self.claims(), "secret", "HS256", {"kid": "shared"}),
            "another algorithm than the key's": jwt.encode(self.claims(), key, "PS256", {"kid": "k"}),
            "a mislabelled signature": forged({"alg": "ES256", "kid": "k"}, lambda text: key.sign(text, padding.PKCS1v15(), SHA256())),
            "a signature of zeros": forged({"alg": "ES256", "kid": "curve"}, lambda _: bytes(64)),
            "a weak key": jwt.encode(self.claims(), weak, "RS256", {"kid": "weak"}),
            "a key for encryption": jwt.encode(self.claims(), encrypting, "ES256", {"kid": "enc"}),
            "its own key": jwt.encode(self.claims(), stranger, "ES256", {"jwk": own_key}),
            "a critical extension": jwt.encode(self.claims(), key, "RS256", {"kid": "k", "crit": ["x"], "x": 1}),
            "no signature": valid[:valid.rindex(".") + 1], "padding": valid + "==", "a fourth part": valid + ".a", "dots": "..",
            "expired": signed(exp=time.time() - 5), "no expiry": signed(exp=None), "an expiry as text": signed(exp="99999999999"),
            "not valid yet": signed(nbf=time.time() + 60), "no subject": signed(sub=None), "a number as subject": signed(sub=5),
            "another issuer": signed(iss=self.issuer + "/"), "no audience": signed(aud=None), "another audience": signed(aud="fleet2"),
            "other audiences": signed(aud=["flee", "t"])}
        self.assertEqual(self.call(valid).status, 200)
        for name, token in tokens.items():
            response = self.call(token)
            self.assertEqual((response.status, response.getheader("WWW-Authenticate")), (401, 'Bearer error="invalid_token"'), name)
        anonymous = fetch(self.cluster.http(1), "GET", "/export/orders", headers={"Authorization": ""})
        self.assertEqual((anonymous.status, anonymous.getheader("WWW-Authenticate")), (401, "Bearer"))
        self.assertIn("has expired", self.call(tokens["expired"]).text)
        for log in pathlib.Path(self.cluster.folder.name).rglob("*.log"):
            self.assertNotIn(valid.split(".")[2].encode(), log.read_bytes())

    def test_a_provider_without_keys_shows_in_status_until_it_has_one(self):
        key = ed25519.Ed25519PrivateKey.generate()
        token = jwt.encode(self.claims(), key, "EdDSA")
        self.assertEqual(self.call(token).status, 503)
        self.assertIn("no usable key", self.cluster.run("status").stdout)
        self.publish(key, "EdDSA")
        until(lambda: self.call(token).status == 200, "the key is fetched")
        self.assertNotIn("identity provider", self.cluster.run("status").stdout)

    def test_a_customer_logs_in_and_a_client_reads_the_order(self):
        ada = {"email": "Ada@example.org", "password": "correct hörse"}
        customer = json.loads(until(lambda: (reply := self.call("", "POST", "/customers", ada)).status == 201 and reply, "a sign-up").text)
        stored = re.search(r'\$argon2id\$[^"]+', self.cluster.run("keys show", "account", customer, "-o", "json").stdout)[0]
        self.assertTrue(argon2.PasswordHasher().verify(stored, ada["password"]))
        for wrong in ({"password": "correct horse"}, {"email": "bob@example.org"}):
            self.assertEqual(self.call("", "POST", "/login", ada | wrong).status, 401)
        token = json.loads(self.call("", "POST", "/login", ada).text)
        for path, body in (("/orders/" + "o" * 200, {}), ("/orders/far", {"address": "x" * 70000})):
            self.assertEqual(self.call(token, "PUT", path, {"cents": 500} | body).status, 400)
        self.assertEqual(self.call(token, "PUT", "/orders/o%201", {"cents": 500}).status, 201)
        client = [os.environ["FLEET_CLIENT"], f"http://127.0.0.1:{self.cluster.http(2)}", f"http://127.0.0.1:{self.cluster.http(1)}", token]
        self.assertEqual(subprocess.check_output([*client, "o 1"], text=True), "o 1 costs 500 cents\n")
        self.assertIn("404: there is no such order", subprocess.run([*client, "o2"], text=True, capture_output=True, check=False).stderr)

    def test_a_lack_of_memory_is_no_wrong_password(self):
        ada = {"email": "ada@example.org", "password": "correct horse"}
        until(lambda: self.call("", "POST", "/customers", ada).status == 201, "a sign-up")
        self.assertEqual(self.call("", "POST", "/login", ada).status, 200)
        node = json.loads(self.cluster.run("ps", "-o", "json").stdout)[0]["pid"]
        used = int(re.search(r"VmData:\s*(\d+)", pathlib.Path(f"/proc/{node}/status").read_text())[1]) << 10
        usual = resource.prlimit(node, resource.RLIMIT_DATA)
        resource.prlimit(node, resource.RLIMIT_DATA, (used + (18 << 20), usual[1]))  # A hash takes 19 MiB.
        self.assertEqual(self.call("", "POST", "/login", ada).status, 503)
        resource.prlimit(node, resource.RLIMIT_DATA, usual)
        until(lambda: self.call("", "POST", "/login", ada).status == 200, "a login")


if __name__ == "__main__":
    unittest.main()
