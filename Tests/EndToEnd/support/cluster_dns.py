"""A stand-in for CoreDNS: A records of Services and of the pods of headless ones, read from the API server without a cache."""
import socket
import socketserver
import struct
import threading

DOMAIN = ['svc', 'cluster', 'local']
HEADER_BYTES, TYPE_A, CLASS_IN, ANSWER_FLAGS, NO_SUCH_NAME, QUESTION_POINTER = 12, 1, 1, 0x8580, 3, 0xc00c


class ClusterDNS(socketserver.ThreadingUDPServer):
    daemon_threads = True

    def __init__(self, cluster, address):
        super().__init__((address, 53), None)
        self.cluster = cluster
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self):
        self.shutdown()
        self.server_close()

    def addresses(self, labels):
        match labels:
            case [service, namespace, *domain] if domain == DOMAIN:
                found = self.cluster.call('GET', f'/api/v1/namespaces/{namespace}/services?fieldSelector=metadata.name={service}')
                return [item['spec']['clusterIP'] for item in found['items'] if item['spec']['clusterIP'] != 'None']
            case [pod, service, namespace, *domain] if domain == DOMAIN:
                found = self.cluster.call('GET', f'/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices'
                                                 f'?labelSelector=kubernetes.io/service-name={service}')
                return [endpoint['addresses'][0] for item in found['items'] for endpoint in item['endpoints'] or []
                        if endpoint.get('hostname') == pod and endpoint['conditions']['ready']]
        return []

    def finish_request(self, request, client):
        query, labels, at = request[0], [], HEADER_BYTES
        while length := query[at]:
            labels.append(query[at + 1:at + 1 + length].decode().lower())
            at += 1 + length
        [kind] = struct.unpack_from('!H', query, at + 1)
        found = self.addresses(labels)
        records = [struct.pack('!HHHIH', QUESTION_POINTER, TYPE_A, CLASS_IN, 0, 4) + socket.inet_aton(address)
                   for address in found if kind == TYPE_A]
        header = query[:2] + struct.pack('!5H', ANSWER_FLAGS | (0 if found else NO_SUCH_NAME), 1, len(records), 0, 0)
        self.socket.sendto(header + query[HEADER_BYTES:at + 5] + b''.join(records), client)
