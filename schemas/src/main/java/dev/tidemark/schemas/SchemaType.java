package dev.tidemark.schemas;

/** A schema's format, named as in the REST API. */
public enum SchemaType {
  AVRO,
  JSON,
  PROTOBUF
}
