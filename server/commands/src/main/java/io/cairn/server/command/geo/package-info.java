/**
 * The geospatial commands, declared by {@link io.cairn.server.command.geo.GeoCommands}. Locations are members of a
 * sorted set whose scores are geohashes ({@link io.cairn.server.command.geo.Point}). A search reads the score ranges of
 * the cells that its {@link io.cairn.server.command.geo.Area} touches and filters the members in them by distance.
 */
@NullMarked
package io.cairn.server.command.geo;

import org.jspecify.annotations.NullMarked;
