"""Pages of other origins against a node's TCP addresses. The node and the pages' servers are all on loopback."""

import contextlib
import http.server
import json
import os
import re
import subprocess
import tempfile
import threading

from browser import mesh, mesh_path


class EmptyPage(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<!doctype html><title>page</title><body>")

    def log_message(self, *arguments):
        pass


@contextlib.contextmanager
def site():
    """Serves an empty page, and yields its origin."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), EmptyPage) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


@contextlib.contextmanager
def node(*options):
    """Runs a node, and yields its folder and the URLs of `http` and `clients`."""
    with tempfile.TemporaryDirectory() as place:
        folder = os.path.join(place, "a")
        mesh("init", folder)
        command = [mesh_path(), "node", "run", folder, "--segment", "1048576", *options]
        for name in ("listen", "http", "clients"):
            command += [f"--{name}", "127.0.0.1:0"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
            try:
                monitoring, clients = re.findall(r"http://127\.0\.0\.1:\d+", process.stdout.readline())
                mesh("propose", folder, "put", "k", "window.stolen = true")
                yield folder, monitoring, clients
            finally:
                process.kill()


def run(browser, script, *arguments):
    """Runs the body of an asynchronous function in the page; its parameters are `a` and `b`."""
    wrapper = f"(async (a, b) => {{ {script} }})(...arguments).catch(e => e.name).then(arguments[arguments.length - 1])"
    return browser.driver.execute_async_script(wrapper, *arguments)


def fetch(browser, url, **options):
    """The status and the text that the page sees, or the name of its error."""
    return run(browser, "const r = await fetch(a, b); return [r.status, await r.text()]", url, options)


FORM = """
    const frame = Object.assign(document.createElement('iframe'), {name: 'result'});
    const form = Object.assign(document.createElement('form'), {method: 'POST', action: a, target: 'result'});
    form.enctype = 'text/plain';
    form.append(Object.assign(document.createElement('input'), {name: 'from', value: 'form'}));
    document.body.append(frame, form);
    await new Promise(done => { frame.onload = done; form.submit(); });
    frame.remove();
"""
SANDBOX = """
    const frame = Object.assign(document.createElement('iframe'), {sandbox: 'allow-scripts'});
    frame.srcdoc = `<script>fetch('${a}', {method: 'POST', mode: 'no-cors', body: 'from a sandbox'})
        .catch(() => {}).then(() => parent.postMessage(origin, '*'))</script>`;
    return await new Promise(done => { onmessage = event => done(event.data); document.body.append(frame); });
"""
SCRIPT = """
    const script = Object.assign(document.createElement('script'), {src: a});
    await new Promise(done => { script.onload = script.onerror = done; document.body.append(script); });
    return window.stolen === true;
"""


def test_origins(browser):
    """A foreign page can neither write nor read, and a page of an allowed origin can"""
    with site() as allowed, site() as foreign, node("--allowed-origins", allowed) as (folder, monitoring, clients):
        stream = f"{clients}/channels/chat/lines"
        # Another port is the same site, and another host is another site.
        for page in (foreign, foreign.replace("127.0.0.1", "localhost")):
            browser.open(page)
            fetch(browser, stream, method="POST", mode="no-cors", body="from fetch")
            fetch(browser, f"{clients}/leave", method="POST", mode="no-cors")
            assert run(browser, FORM, stream) is None
            assert fetch(browser, f"{clients}/store/k", method="PUT", body="overwritten") == "TypeError"
            assert fetch(browser, f"{clients}/store/k") == "TypeError"
            assert fetch(browser, f"{monitoring}/status") == "TypeError"
            assert run(browser, SCRIPT, f"{clients}/store/k") is False

        browser.open(allowed)
        assert run(browser, SANDBOX, stream) == "null"
        assert fetch(browser, f"{clients}/store/k") == [200, "window.stolen = true"]
        assert fetch(browser, f"{clients}/store/k", method="PUT", body="allowed")[0] == 200
        assert fetch(browser, f"{monitoring}/status")[0] == 200
        assert fetch(browser, stream, method="POST", body="from the allowed page")[0] == 200
        assert run(browser, FORM, stream) is None
        assert mesh("propose", folder, "get", "k").strip() == "allowed"
        lines = mesh("channel", "read", folder, "chat", "lines", "--json").splitlines()
        assert [json.loads(line)["text"] for line in lines] == ["from the allowed page", "from=form\r\n"], lines


def test_rebinding(browser):
    """A page whose own name leads to the node is refused, unless that name is allowed"""
    # Chromium itself resolves every subdomain of localhost to loopback.
    with node("--allowed-hosts", "allowed.localhost") as (folder, monitoring, clients):
        for name, status, value in (("page", 403, "window.stolen = true"), ("allowed", 200, "allowed")):
            for address in (monitoring, clients):
                browser.open(address.replace("127.0.0.1", f"{name}.localhost") + "/live")
                assert fetch(browser, "/status")[0] == status
            assert fetch(browser, "/store/k", method="PUT", body=name)[0] == status
            assert mesh("propose", folder, "get", "k").strip() == value


def test_token(browser):
    """An allowed page can send a bearer token, and sees the refusal without it"""
    with site() as allowed, tempfile.NamedTemporaryFile("w") as file:
        print("secret", file=file, flush=True)
        with node("--allowed-origins", allowed, "--bearer-token-file", file.name) as (_, _, clients):
            browser.open(allowed)
            assert fetch(browser, f"{clients}/store/k")[0] == 401
            assert fetch(browser, f"{clients}/store/k", headers={"Authorization": "Bearer secret"})[0] == 200
