"""Uses a schema registry with Confluent's serializers. SchemaClientsIT judges it.

Usage: schemas_with_python.py SERVERS REGISTRY_URLS CA_FILE USER PASSWORD 1|2|read
A number writes a record with that version of each format's schema.
"""

import json
import sys
from collections.abc import Callable
from typing import Any

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.schema_registry import (
    SchemaRegistryClient,
    header_schema_id_serializer,
)
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import (
    ProtobufDeserializer,
    ProtobufSerializer,
)
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import (
    descriptor_pb2,
    descriptor_pool,
    message_factory,
    text_format,
)
from google.protobuf import timestamp_pb2 as timestamp

TIMEOUT_S = 60
MONEY = """name: "shop-money.proto" package: "shop" syntax: "proto3"
message_type { name: "Money" field { name: "cents" number: 1 type: TYPE_INT64 } }"""
ORDER = """name: "order.proto" package: "shop" syntax: "proto3"
dependency: ["shop-money.proto", "google/protobuf/timestamp.proto"]
message_type { name: "Order"
  field { name: "id" number: 1 type: TYPE_STRING }
  field { name: "total" number: 3 type_name: ".shop.Money" type: TYPE_MESSAGE }
  field { name: "at" number: 4 type_name: ".google.protobuf.Timestamp" type: TYPE_MESSAGE }
  %s }"""
NOTE = 'field { name: "note" number: 2 type: TYPE_STRING }'

servers, urls, ca_file, user, password, action = sys.argv[1:]
KAFKA = {
    "bootstrap.servers": servers,
    "security.protocol": "SASL_SSL",
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.username": user,
    "sasl.password": password,
    "ssl.ca.location": ca_file,
}
registry = SchemaRegistryClient(
    {
        "url": urls,
        "ssl.ca.location": ca_file,
        "basic.auth.user.info": f"{user}:{password}",
    }
)


def order_class(version: int) -> type:
    """What protoc would generate."""
    pool = descriptor_pool.DescriptorPool()
    pool.AddSerializedFile(timestamp.DESCRIPTOR.serialized_pb)
    for text in (MONEY, ORDER % (NOTE if version == 2 else "")):
        file = text_format.Parse(text, descriptor_pb2.FileDescriptorProto())
        pool.AddSerializedFile(file.SerializeToString())
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))


def write(version: int) -> None:
    order = {"id": f"python-{version}"} | ({"note": "new"} if version == 2 else {})
    fields = [{"name": "id", "type": "string"}]
    fields += [{"name": "note", "type": "string", "default": ""}] * (version - 1)
    avro = json.dumps(
        {"type": "record", "name": "Order", "namespace": "shop", "fields": fields}
    )
    closed = {
        "type": "object",
        "properties": {name: {"type": "string"} for name in order},
        "additionalProperties": False,
    }
    message = order_class(version)
    in_header = {"schema.id.serializer": header_schema_id_serializer}
    producer = Producer(KAFKA | {"enable.idempotence": True})
    errors: list[KafkaError | None] = []
    for topic, serializer, value in (
        ("shop-avro", AvroSerializer(registry, avro), order),
        ("shop-headers", AvroSerializer(registry, avro, conf=in_header), order),
        ("shop-json", JSONSerializer(json.dumps(closed), registry), order),
        ("shop-protobuf", ProtobufSerializer(message, registry), message(**order)),
    ):
        context = SerializationContext(topic, MessageField.VALUE, [])
        payload = serializer(value, context)
        producer.produce(
            topic,
            payload,
            headers=context.headers,
            on_delivery=lambda error, _: errors.append(error),
        )
    if producer.flush(TIMEOUT_S) or any(errors):
        sys.exit(f"some records were not acknowledged: {errors}")


def read(topic: str, id_of: Callable[[bytes, SerializationContext], Any]) -> None:
    consumer = Consumer(KAFKA | {"group.id": "shop", "enable.auto.commit": False})
    _, end = consumer.get_watermark_offsets(TopicPartition(topic, 0), TIMEOUT_S)
    consumer.assign([TopicPartition(topic, 0, 0)])
    for record in consumer.consume(end, TIMEOUT_S):
        context = SerializationContext(topic, MessageField.VALUE, record.headers())
        print(topic, id_of(record.value(), context))
    consumer.close()


if action == "read":
    avro_reader = AvroDeserializer(registry)
    json_reader = JSONDeserializer(None, schema_registry_client=registry)
    protobuf_reader = ProtobufDeserializer(order_class(2), None, registry)
    read("shop-avro", lambda *record: avro_reader(*record)["id"])
    read("shop-headers", lambda *record: avro_reader(*record)["id"])
    read("shop-json", lambda *record: json_reader(*record)["id"])
    read("shop-protobuf", lambda *record: protobuf_reader(*record).id)
else:
    write(int(action))
