package dev.tidemark.schemas;

/**
 * A schema's use of another.
 *
 * @param name what the schema calls it: a type's full name, an import's path, or a {@code $ref}
 */
public record SchemaReference(String name, String subject, int version) {}
