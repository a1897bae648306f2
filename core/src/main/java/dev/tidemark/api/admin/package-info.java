/** Handlers for the administrative APIs. */
@NullMarked
package dev.tidemark.api.admin;

import org.jspecify.annotations.NullMarked;
