"""Uses search through redis-py. The argument is the port of an empty server on 127.0.0.1."""

import struct
import sys

ADDRESS = ("127.0.0.1", int(sys.argv[1]))


def isolate(event, arguments):
    """Keeps the library from any other address."""
    if event in ("socket.connect", "socket.sendto") and arguments[1] != ADDRESS:
        raise PermissionError(f"the test must not reach {arguments[1]}")
    if event in ("socket.getaddrinfo", "socket.gethostbyname") and arguments[0] != ADDRESS[0]:
        raise PermissionError(f"the test must not resolve {arguments[0]}")


sys.addaudithook(isolate)

import redis
from redis.commands.search import reducers
from redis.commands.search.aggregation import AggregateRequest, Asc, Desc
from redis.commands.search.field import NumericField, TagField, TextField, VectorField
from redis.commands.search.index_definition import IndexDefinition, IndexType
from redis.commands.search.query import Query

ENCODINGS = {
    "FLOAT64": lambda number: struct.pack("<d", number),
    "FLOAT32": lambda number: struct.pack("<f", number),
    "FLOAT16": lambda number: struct.pack("<e", number),
    "BFLOAT16": lambda number: struct.pack("<f", number)[2:],
}


def check(actual, expected):
    assert actual == expected, f"expected {expected!r}, but got {actual!r}"


def column(result, name):
    """Returns one property of each result. With RESP3, the library passes the reply on as a dictionary."""
    if isinstance(result, dict):
        return [{**row, **row.get("extra_attributes", {})}[name] for row in result["results"]]
    if hasattr(result, "docs"):
        return [getattr(document, name) for document in result.docs]
    return [dict(zip(row[::2], row[1::2]))[name] for row in result.rows]


def create_huts(client):
    index = client.ft("huts")
    fields = [TextField("about"), TagField("region"), NumericField("built", sortable=True)]
    index.create_index(fields, definition=IndexDefinition(prefix=["hut:"]))
    client.hset("hut:1", mapping={"about": "A stone hut by two lakes", "region": "north", "built": 86400})
    client.hset("hut:2", mapping={"about": "Hut of grey stone, stone roof", "region": "north,east", "built": 10**9})
    return index


def search(index):
    check(column(index.search(Query("stone hut").slop(0)), "id"), ["hut:1"])
    check(column(index.search(Query("hut stone").slop(1).in_order()), "id"), ["hut:2"])
    check(column(index.search(Query("%rooof%")), "id"), ["hut:2"])
    check(column(index.search(Query("hut").scorer("TFIDF").with_scores()), "score"), [1, 0.5])
    check(column(index.search(Query("hut").scorer("DOCSCORE").with_scores()), "score"), [1, 1])
    check(column(index.search(Query("@region:{north|east}")), "id"), ["hut:2", "hut:1"])
    check(column(index.search(Query("lake").highlight()), "about"), ["A stone hut by two <b>lakes</b>"])
    summary = Query("lake").summarize("about", context_len=2, num_frags=1, sep="|").highlight(["about"], ("[", "]"))
    check(column(index.search(summary), "about"), ["two [lakes]|"])


def aggregate(index):
    regions = AggregateRequest().apply(part="split(@region)").group_by("@part", reducers.count().alias("n"))
    result = index.aggregate(regions.sort_by(Desc("@n")))
    check((column(result, "part"), column(result, "n")), (["north", "east"], ["2", "1"]))
    label = 'format("%s %s", upper(substr(@region, 0, 1)), timefmt(month(@built), "%F"))'
    newest = AggregateRequest().apply(label=label).limit(0, 1).sort_by(Desc("@built"))
    check(column(index.aggregate(newest), "label"), ["N 2001-09-01"])
    scored = AggregateRequest("hut").add_scores().sort_by(Asc("@__score"))
    check(column(index.aggregate(scored), "__score"), ["0.5", "1"])


def find_vectors(client, name, encode):
    options = {"TYPE": name, "DIM": 2, "DISTANCE_METRIC": "L2"}
    for key, vector in {"far": [4, 0], "near": [1, 0.5]}.items():
        client.hset(f"{name}:hash:{key}", "v", b"".join(map(encode, vector)))
        client.json().set(f"{name}:json:{key}", "$", {"v": vector})
    for kind, path in ((IndexType.HASH, "v"), (IndexType.JSON, "$.v")):
        index = client.ft(name + kind.name)
        definition = IndexDefinition(prefix=[name], index_type=kind)
        index.create_index([VectorField(path, "HNSW", options, as_name="v")], definition=definition)
        query = Query("*=>[KNN 2 @v $v AS distance]").sort_by("distance").return_field("distance")
        check(column(index.search(query, {"v": encode(-1) + encode(0)}), "distance"), ["4.25", "25"])


for protocol in (2, 3):
    with redis.Redis(*ADDRESS, protocol=protocol, decode_responses=True) as connection:
        huts = create_huts(connection)
        search(huts)
        aggregate(huts)
        for encoding in ENCODINGS.items():
            find_vectors(connection, *encoding)
        connection.flushall()
print("passed")
