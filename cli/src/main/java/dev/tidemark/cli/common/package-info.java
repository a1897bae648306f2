/** Code shared by all commands: connection options, output, errors and exit codes. */
@NullMarked
package dev.tidemark.cli.common;

import org.jspecify.annotations.NullMarked;
