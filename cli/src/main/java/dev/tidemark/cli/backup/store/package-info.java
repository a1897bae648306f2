/** The files of online backups. docs/run/backup.md describes the format. */
@NullMarked
package dev.tidemark.cli.backup.store;

import org.jspecify.annotations.NullMarked;
