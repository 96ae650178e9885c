"""Avro and Protobuf records in the wire format of a Schema Registry."""
