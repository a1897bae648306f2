/** The files of online backups. docs/internals/backups.md describes the format. */
@NullMarked
package dev.tidemark.cli.backup.store;

import org.jspecify.annotations.NullMarked;
