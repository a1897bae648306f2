package dev.tidemark.schemas.codec;

import dev.tidemark.schemas.SchemaText;
import java.util.UUID;

/**
 * Where schemas come from. Calls may block. Each throws {@link
 * dev.tidemark.schemas.RegistryException} if the schema is missing, hidden or unavailable.
 */
public interface SchemaSource {
  /** Stands for a subject's latest version that is not deleted. */
  int LATEST = -1;

  SchemaText byId(int id);

  SchemaText byGuid(UUID guid);

  /** A numbered version is found also if it is soft-deleted. */
  Registered version(String subject, int version);

  /** A schema with its id. */
  record Registered(int id, SchemaText schema) {}
}
