"""A stateless node in front of shared storage: `leaderless_broker.py STORE ADDRESS PORT PEERS`.

The storage is one Ordeal broker. Every node serves every partition and group, and names itself as their only replica.
"""

import signal
import socket
import struct
import sys

from disguised_broker import disguise
from proxy import APIS, Proxy

from ordeal.kafka import codec


def endpoint(text):
    host, _, port = text.rpartition(":")
    return host, int(port)


def without_placement(frame):
    """The storage has one copy of each partition, whatever the request asks for."""
    key, version, _, client_id_size = struct.unpack_from(">hhih", frame)
    if key not in APIS or (api := APIS[key]).name not in ("CreateTopics", "CreatePartitions"):
        return frame
    head = 10 + max(client_id_size, 0) + (version in api.request.flexible)
    request = codec.decode(api.request, version, frame[head:])
    for topic in request["Topics"]:
        if api.name == "CreatePartitions":
            topic["Assignments"] = None
        elif topic["Assignments"]:
            topic |= {"NumPartitions": len(topic["Assignments"]), "ReplicationFactor": 1, "Assignments": []}
        elif 1 < topic["ReplicationFactor"] <= 3:
            topic["ReplicationFactor"] = 1
    return frame[:head] + codec.encode(api.request, version, request)


def main(store, address, port, peers):
    nodes = [(host, int(port)) for host, _ in map(endpoint, peers.split(","))]  # they differ only in their addresses
    own = nodes.index((address, int(port)))

    def as_this_node(api, version, body):
        body = disguise(api, version, body)
        if api.name not in ("Metadata", "FindCoordinator"):
            return body
        response = codec.decode(api.response, version, body)
        if api.name == "FindCoordinator":
            for row in response.get("Coordinators") or [response]:
                row |= {} if row["ErrorCode"] else {"NodeId": own, "Host": address, "Port": int(port)}
        else:
            response["Brokers"] = [{"NodeId": node, "Host": host, "Port": port} for node, (host, port) in enumerate(nodes)]
            response["ControllerId"] = own
            for partition in (row for topic in response["Topics"] for row in topic["Partitions"]):
                partition |= {"LeaderId": own, "ReplicaNodes": [own], "IsrNodes": [own]}
        return codec.encode(api.response, version, response)

    Proxy(lambda: socket.create_connection(endpoint(store)), as_this_node, (address, int(port)), without_placement)
    signal.pause()


if __name__ == "__main__":
    main(*sys.argv[1:])
