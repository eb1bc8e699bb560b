"""Headless Chromium, driven over the W3C WebDriver protocol. It resolves no host names."""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess

from services import Deadline, wait_until

TAB, ENTER, ESCAPE, END, HOME, DOWN = '\ue004', '\ue007', '\ue00c', '\ue010', '\ue011', '\ue015'
SECONDS_MAX = 90
FLAGS = ['--headless', '--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage', '--disable-component-update',
         '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*, EXCLUDE 10.89.*']


class Browser:
    def __init__(self, folder, inside=lambda work: work()):
        """`inside` runs a function in the browser's network namespace."""
        os.makedirs(folder)
        log = pathlib.Path(folder, 'driver.log')
        # Chromium's socket in TMPDIR needs a short path.
        environment = {'PATH': os.environ['PATH'], 'HOME': folder, 'TMPDIR': '.'}
        with log.open('w') as file:
            self.process = inside(lambda: subprocess.Popen(['chromedriver', '--port=0'], stdin=subprocess.DEVNULL, stdout=file,
                                                           stderr=file, cwd=folder, env=environment, start_new_session=True))
        started = re.compile(r'successfully on port (\d+)\.')
        wait_until(lambda: started.search(log.read_text()), 'chromedriver listens', SECONDS_MAX)
        self.inside, self.port, self.session = inside, int(started.search(log.read_text())[1]), '/session'
        wanted = {'goog:chromeOptions': {'args': [*FLAGS, f'--user-data-dir={folder}/profile']}, 'acceptInsecureCerts': True,
                  'goog:loggingPrefs': {'browser': 'SEVERE'}, 'timeouts': {'script': SECONDS_MAX * 1000}}
        self.session += '/' + self.call('', capabilities={'alwaysMatch': wanted})['sessionId']
        self.resize(1440, 900)

    def call(self, path, **body):
        def exchange():
            with contextlib.closing(http.client.HTTPConnection('127.0.0.1', self.port, timeout=300)) as connection:
                connection.request('POST', self.session + path, json.dumps(body))
                response = connection.getresponse()
                value = json.load(response)['value']
            assert response.status == 200, f'{path}: {value["message"]}'
            return value
        return self.inside(exchange)

    def devtools(self, command, **parameters):
        return self.call('/goog/cdp/execute', cmd=command, params=parameters)

    def resize(self, width, height):
        self.devtools('Emulation.setDeviceMetricsOverride', width=width, height=height, deviceScaleFactor=1, mobile=False)

    def prefer(self, scheme):
        self.devtools('Emulation.setEmulatedMedia', features=[{'name': 'prefers-color-scheme', 'value': scheme}])

    def open(self, url):
        self.call('/url', url=url)

    def evaluate(self, expression, *arguments):
        return self.call('/execute/sync', script=f'return {expression}', args=arguments)

    def texts(self, selector):
        """As rendered, with white space run together."""
        found = self.evaluate('[...document.querySelectorAll(arguments[0])].map((each) => each.innerText)', selector)
        return [' '.join(text.split()) for text in found]

    def expect(self, selector, pattern):
        """Waits for an element whose text matches."""
        try:
            wait_until(lambda: any(re.search(pattern, text) for text in self.texts(selector)), f'{pattern} in {selector}',
                       SECONDS_MAX, pause=0.1)
        except Deadline as error:
            raise Deadline(f'{error}; the page has {self.texts(f"{selector}, #problem")} {self.errors()}') from None

    def element(self, selector):
        (name,) = self.call('/element', using='css selector', value=selector).values()
        return f'/element/{name}'

    def click(self, selector):
        self.call(self.element(selector) + '/click')

    def keys(self, text):
        """Types into whatever has the focus."""
        actions = [{'type': kind, 'value': key} for key in text for kind in ('keyDown', 'keyUp')]
        self.call('/actions', actions=[{'type': 'key', 'id': 'keyboard', 'actions': actions}])

    def errors(self):
        """Exceptions and violations of the content security policy since the last call."""
        return [entry['message'] for entry in self.call('/se/log', type='browser') if entry['source'] != 'network']

    def screenshot(self, name):
        """Into the directory $WEFT_SCREENSHOTS, if that is set."""
        if folder := os.environ.get('WEFT_SCREENSHOTS'):
            self.evaluate('new Promise((done) => setTimeout(done, 300))')
            pathlib.Path(folder, f'{name}.png').write_bytes(base64.b64decode(self.devtools('Page.captureScreenshot')['data']))

    def stop(self):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
