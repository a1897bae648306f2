/** The {@code acl} commands. */
@NullMarked
package dev.tidemark.cli.acl;

import org.jspecify.annotations.NullMarked;
