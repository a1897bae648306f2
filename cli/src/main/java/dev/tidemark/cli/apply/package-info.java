/** The commands that apply and export a file of topics, users, ACLs and quotas. */
@NullMarked
package dev.tidemark.cli.apply;

import org.jspecify.annotations.NullMarked;
