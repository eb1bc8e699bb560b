"""Clients of werf's lock API that behave as werf's do (Publishing.md#leases): a thread each, events as JSON lines on standard output.

lock_clients.py CLIENT-ID HOST:PORT[,HOST:PORT…] LOCK=SECONDS…

Several addresses stand for a name that has them all: the next is called when one takes no connection. Times are of the
host's steady clock, the same for all processes.
"""
import http.client, json, random, sys, threading, time

LEASE, RENEWAL, POLL = 10, 3, 2
ATTEMPTS, RETRY_MAX = 10, 9
GONE = ('lock already leased', 'no existing lock lease found')
gate = threading.Lock()


class Trouble(Exception):
    """An answer that is none of the protocol, or no answer."""


def tell(event, **facts):
    with gate:
        print(json.dumps({'event': event, 'at': time.monotonic(), **facts}), flush=True)


class Locks:
    def __init__(self, client, addresses):
        self.client, self.addresses = client, addresses

    def connection(self):
        for address in self.addresses:
            connection = http.client.HTTPConnection(address, timeout=60)
            try:
                connection.connect()
                return connection
            except OSError as error:
                trouble = error
        raise Trouble(f'no connection: {trouble}')

    def ask(self, verb, body):
        connection = self.connection()
        try:
            connection.request('POST', f'/{self.client}/locker/{verb}', json.dumps(body), {'Content-Type': 'application/json'})
            answer = connection.getresponse()
            text = answer.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise Trouble(f'the connection broke: {error!r}')
        finally:
            connection.close()
        if answer.status != 200:
            raise Trouble(f'{answer.status} {text.strip()}')
        return json.loads(text)

    def acquire(self, lock):
        """uuid, and when it was asked for."""
        attempts = 0
        while True:
            asked = time.monotonic()
            try:
                answer = self.ask('acquire', {'lockName': lock, 'opts': {'shared': False, 'acquirerId': ''}})
                if not answer['err']:
                    return answer['lockHandle']['uuid'], asked
                if answer['err'] != 'should wait':
                    raise Trouble(answer['err'])
                time.sleep(POLL)
            except Trouble as trouble:
                tell('trouble', lock=lock, verb='acquire', why=str(trouble))
                attempts += 1
                if attempts == ATTEMPTS:
                    raise
                time.sleep(random.randint(0, RETRY_MAX))

    def publish(self, lock, seconds):
        """Takes the lock, renews it for a while, and gives it back; stops when it is told that the lock is lost."""
        uuid, asked = self.acquire(lock)
        tell('taken', lock=lock, uuid=uuid, asked=asked)
        handle = {'lockHandle': {'uuid': uuid, 'lockName': lock}}
        end, next_renewal = time.monotonic() + seconds, time.monotonic() + RENEWAL
        while (now := time.monotonic()) < end:
            if now < next_renewal:
                time.sleep(min(end, next_renewal) - now)
                continue
            next_renewal = now + RENEWAL
            try:
                answer = self.ask('renew-lease', handle)
            except Trouble as trouble:
                tell('trouble', lock=lock, uuid=uuid, verb='renew-lease', why=str(trouble))
                continue
            if answer['err'] in GONE:
                return tell('lost', lock=lock, uuid=uuid, asked=now, why=answer['err'])
            tell('kept', lock=lock, uuid=uuid, asked=now)
        tell('releasing', lock=lock, uuid=uuid)
        try:
            self.ask('release', handle)
        except Trouble as trouble:
            tell('trouble', lock=lock, uuid=uuid, verb='release', why=str(trouble))
        tell('released', lock=lock, uuid=uuid)


def main():
    client, addresses, *plans = sys.argv[1:]
    addresses = addresses.split(',')
    threads = []
    for plan in plans:
        lock, seconds = plan.split('=')
        # Builds of a site have the addresses in any order, as a name server gives them.
        locks = Locks(client, random.sample(addresses, len(addresses)))
        threads.append(threading.Thread(target=locks.publish, args=(lock, float(seconds))))
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


if __name__ == '__main__':
    main()
