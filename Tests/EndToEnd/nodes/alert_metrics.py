"""The series of the alerts for the remote cache and the ledger's certificate, on real nodes. alerts.yaml tests the rules."""
import ssl
import subprocess
from pathlib import Path

from mesh_ledger import with_ledger
from services import wait_until
from support.mesh_cache_world import WAIT_SECONDS_MAX, Team, is_cache_write, metric
from tiers import slow
from world import need

CERTIFICATE_END = 'weft_ledger_certificate_end_seconds'


def end_of(certificate):
    text = subprocess.check_output([need('openssl'), 'x509', '-noout', '-enddate', '-in', certificate], text=True)
    return ssl.cert_time_to_seconds(text.strip().removeprefix('notAfter='))


def test_a_voter_reports_the_end_of_its_current_ledger_certificate(world):
    mesh = with_ledger(world, 'ab', 'a')
    certificate = Path(mesh.tls, 'nodes/a/ledger.pem')
    first = end_of(certificate)
    assert [metric(mesh[name], CERTIFICATE_END) for name in 'ab'] == [first, 0]
    other = world.path('other.pem')
    subprocess.run([need('openssl'), 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days',
                    '2', '-subj', '/CN=a', '-out', other, '-keyout', world.path('other.key')], check=True, capture_output=True)
    certificate.write_bytes(Path(other).read_bytes())
    assert metric(mesh['a'], CERTIFICATE_END) == end_of(other) < first
    certificate.write_text('damaged')
    assert metric(mesh['a'], CERTIFICATE_END) == 0


@slow
def test_a_cache_that_refuses_writes_keeps_counting_errors_after_the_build(world):
    team = Team(world, 'a')
    team.relay.fault = lambda method, path: (403, False) if is_cache_write(method, path) else None
    team.start('a')
    assert team.count('error') == 0
    team.build(['first'])
    wait_until(lambda: team.count('error'), 'a write fails', WAIT_SECONDS_MAX)
    first = team.count('error')
    wait_until(lambda: team.count('error') >= first + 3, 'its retries fail', 2 * WAIT_SECONDS_MAX)
    assert team.count('written') == 0
    team.relay.fault = lambda method, path: None
