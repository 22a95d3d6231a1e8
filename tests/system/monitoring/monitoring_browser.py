"""The status page in headless Chromium, driven over WebDriver; see monitoring_check.sh."""

import base64
import http.server
import json
import os
import shutil
import signal
import subprocess
import threading

import kv_client
import tls_harness as tls
from http_harness import Case, Port
from tls_harness import LOCAL, listens, wait_until

DESKTOP, PHONE = 1200, 360  # widths in pixels
MARKUP = '<img src=x onerror="document.title=1"><b>bold</b>&amp;</td><script>document.title=1'
FLAGS = ['--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-sync',
         '--disable-background-networking', '--disable-component-update']


class Browser:
    def __init__(self, case):
        self.driver, self.session = Port(), '/session'
        case.spawn(['chromedriver', f'--port={self.driver.port}'], 'chromedriver.log')
        wait_until(lambda: listens(LOCAL, self.driver.port), lambda: tls.read('chromedriver.log'))
        flags = [*FLAGS, f'--user-data-dir={os.path.abspath("profile")}',
                 *(['--no-sandbox'] if os.geteuid() == 0 else [])]
        self.session += '/' + self.post('', capabilities={'alwaysMatch': {
            'goog:chromeOptions': {'binary': shutil.which('chromium'), 'args': flags},
            'goog:loggingPrefs': {'browser': 'ALL', 'performance': 'ALL'}}})['sessionId']
        case.addCleanup(self.driver.get, self.session, 'DELETE')

    def post(self, path, **arguments):
        response = self.driver.get(self.session + path, 'POST', json.dumps(arguments))
        assert response.status == 200, response.text
        return json.loads(response.text)['value']

    def devtools(self, command, **parameters):
        return self.post('/goog/cdp/execute', cmd=command, params=parameters)

    def value(self, expression):
        return self.post('/execute/sync', script=f'return {expression}', args=[])

    def text(self, selector='body'):
        """What a reader sees of an element."""
        return self.value(f'(node => node.checkVisibility() ? node.innerText : "")'
                          f'(document.querySelector("{selector}"))')

    def open(self, address):
        self.post('/url', url='about:blank')
        self.requests()
        self.look()
        self.post('/url', url=f'http://{address}/')

    def look(self, width=DESKTOP, scheme='light', height=300):
        self.devtools('Emulation.setDeviceMetricsOverride', width=width, height=height,
                      deviceScaleFactor=1, mobile=False)
        self.devtools('Emulation.setScrollbarsHidden', hidden=True)
        self.devtools('Emulation.setEmulatedMedia',
                      features=[{'name': 'prefers-color-scheme', 'value': scheme}])

    def shoot(self, name, width=DESKTOP, scheme='light'):
        """Writes a picture of the whole page. Fails if the page is wider than the screen."""
        self.look(width, scheme)
        self.look(width, scheme, self.value('document.documentElement.scrollHeight'))
        os.makedirs(os.environ['SHOTS'], exist_ok=True)
        tls.write(f'{os.environ["SHOTS"]}/{name}.png',
                  base64.b64decode(self.devtools('Page.captureScreenshot')['data']))
        assert self.value('document.documentElement.scrollWidth') <= width, f'{name} is too wide'

    def requests(self):
        """The URLs that were asked for since the last call."""
        events = [json.loads(each['message'])['message']
                  for each in self.post('/se/log', type='performance')]
        return {each['params']['request']['url'] for each in events
                if each['method'] == 'Network.requestWillBeSent'} - {'data:,'}


class Page(Case):
    def setUp(self):
        super().setUp()
        self.browser = Browser(self)

    def expect(self, **texts):
        """Waits until the elements with these ids have these texts."""
        wait_until(lambda: all(text in self.browser.text(f'#{name}')
                               for name, text in texts.items()), self.browser.text)

    def expect_only_own_requests(self, address):
        self.assertEqual(self.browser.requests(),
                         {f'http://{address}/', f'http://{address}/status.json'})
        # A request that the page's policy has blocked, or an exception in its script, is here.
        for each in self.browser.post('/se/log', type='browser'):
            self.assertNotIn(each['source'], ('security', 'javascript'), each)
            self.assertNotRegex(each['message'], 'ReferenceError|TypeError')

    def load(self, replica):
        client, is_over = replica.client(), threading.Event()

        def run():
            while not is_over.wait(0.001):
                try:
                    client.put(b'key', b'value')
                    client.get(b'key')
                    client.get(b'key')
                except kv_client.KvError:
                    pass
                except (OSError, kv_client.WireError):
                    return

        threading.Thread(target=run, daemon=True).start()
        self.addCleanup(is_over.set)

    def serve_view(self, page, view):
        """Serves the real page with a /status.json that the test has made. Returns the address."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write((page if self.path == '/' else json.dumps(view)).encode())

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer((LOCAL, 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f'{LOCAL}:{server.server_port}'

    def test_a_cluster_fails_step_by_step(self):
        browser = self.browser
        leader, second, last = self.cluster_leader_first()
        self.load(last)
        browser.open(last.http.address)
        for count in range(1, 5):  # points of a plot
            wait_until(lambda: browser.value(
                'document.querySelector("path")?.getAttribute("d").split("L").length ?? 0') > count,
                browser.text)
        self.expect(reads='✓ work', writes='✓ work', leader=f'replica {leader.id}',
                    count='✓ 3 of 3 up')
        self.assertRegex(browser.text('#plots'), r'(?s)reads [1-9].*writes [1-9].*writes \S+ ms')
        browser.shoot('healthy')
        light = browser.value('getComputedStyle(document.body).backgroundColor')
        browser.shoot('healthy_dark', scheme='dark')
        self.assertNotEqual(browser.value('getComputedStyle(document.body).backgroundColor'), light)
        browser.shoot('healthy_phone', PHONE)

        self.kill(leader)
        self.expect(reads='✓ work', writes='✓ work', leader='replica', count='▲ 2 of 3 up',
                    advice=f'Start replica {leader.id} ({leader.host}),', replicas='✕ down for ')
        self.assertNotIn(str(leader.id), browser.text('#leader'))
        browser.shoot('leader_killed')
        browser.shoot('leader_killed_phone', PHONE, 'dark')

        self.kill(second)
        self.expect(reads='✕ fail', writes='✕ fail', leader='✕ none', count='✕ 1 of 3 up',
                    advice='needs 2 of its 3 replicas', replicas='▲ problem')
        self.assertIn('fails', browser.value('document.title'))
        browser.shoot('no_majority')
        browser.shoot('no_majority_dark', scheme='dark')

        leader.start()
        second.start()
        self.expect(reads='✓ work', count='✓ 3 of 3 up')
        last.process.send_signal(signal.SIGSTOP)
        self.expect(stale='This data is stale')
        browser.shoot('stale')
        last.process.send_signal(signal.SIGCONT)
        wait_until(lambda: not browser.text('#stale'), browser.text)
        self.expect_only_own_requests(last.http.address)

    def test_somebody_is_woken_up(self):
        browser = self.browser
        leader, second, last = self.cluster_leader_first()
        gateways = [self.etcd_gateway(each) for each in (leader, second)]
        self.load(last)
        last.http.wait_for_view(lambda view: len(view['past']) > 3 and len(view['gateways']) == 2)
        self.kill(leader)
        self.kill(second)
        last.http.wait_for_view(lambda view: sum(each[3] > 0 for each in view['past']) > 2)
        leader.start()
        second.start()
        for points in 1, 4, 7:  # without a failure; they are 3 s apart
            last.http.wait_for_view(
                lambda view: all(each[3] == 0 for each in view['past'][-points:]))
        browser.open(last.http.address)
        self.expect(count='✓ 3 of 3 up', may_fail='1 may fail', lately='ago: ', events='is back',
                    gateways='✓ 2 of 2 up')
        browser.shoot('after_outage')
        for each in gateways:
            each.process.kill()
        self.expect(gateways='✕ 0 of 2 up', advice='all gateways are silent')
        self.assertIn('no gateway', browser.value('document.title'))
        browser.shoot('no_gateway')
        self.kill(second)
        subprocess.run([os.environ['RKV'], '-s', last.address, 'member', 'replace', str(second.id),
                        f'{LOCAL}:1:2', '--no-wait'], check=True, capture_output=True)
        self.expect(advice=f'is replacing replica {second.id}', replicas='to join')
        browser.shoot('replacement')
        browser.shoot('replacement_phone', PHONE)
        self.expect_only_own_requests(last.http.address)

    def test_markup_stays_text(self):
        port = self.single().http
        view = port.view()
        own = view['replicas'][0]
        view['replicas'] += [{**own, 'id': 2, 'state': 'lagging', 'lag': 123456},
                             {'id': 3, 'state': 'down', 'address': 'h' * 255, 'problem': MARKUP}]
        own.update(address=MARKUP, role='<b>', version='<b>', problem=MARKUP, state='problem')
        own.update(page='javascript:document.title=1')
        view.update(events=[{'age_ms': 1, 'is_trouble': False, 'text': MARKUP, 'replicas': [1]}],
                    gateways=[{'address': MARKUP, 'age_ms': 1, 'is_silent': False}], self=9)
        view.update(cluster=MARKUP, replication=MARKUP, summary=MARKUP, advice=[MARKUP])
        address = self.serve_view(port.page('/'), view)  # without the policy of the real server
        self.browser.open(address)
        self.expect(about=MARKUP, summary=MARKUP, advice=MARKUP, replicas=MARKUP)
        self.assertEqual(self.browser.text().count(MARKUP), 7)  # a reason stands once
        self.assertEqual(self.browser.value('document.querySelector("img, b, a[href^=j]")'), None)
        self.assertIn('123,456', self.browser.text('#replicas'))
        self.browser.shoot('markup')
        self.browser.shoot('markup_phone', PHONE)
        self.expect_only_own_requests(address)


tls.main()
