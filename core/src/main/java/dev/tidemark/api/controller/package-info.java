/** Handlers for the APIs of the controller listener. */
@NullMarked
package dev.tidemark.api.controller;

import org.jspecify.annotations.NullMarked;
