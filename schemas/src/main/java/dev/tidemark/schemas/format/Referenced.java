package dev.tidemark.schemas.format;

/** A schema that another one references, directly or not, under this name. */
public record Referenced(String name, String text) {}
