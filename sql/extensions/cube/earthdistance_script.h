// The script of the extension earthdistance. Applications alter and replace its functions, so they
// are ordinary routines. A place is a point in space, in meters from the center of the Earth.
#ifndef SQL_EXTENSIONS_CUBE_EARTHDISTANCE_SCRIPT_H_
#define SQL_EXTENSIONS_CUBE_EARTHDISTANCE_SCRIPT_H_

namespace sql {

inline constexpr char kEarthdistanceScript[] = R"sql(
CREATE FUNCTION earth() RETURNS float8 IMMUTABLE PARALLEL SAFE RETURN 6378168::float8;

CREATE DOMAIN earth AS cube
  CONSTRAINT not_point CHECK (cube_is_point(VALUE))
  CONSTRAINT not_3d CHECK (cube_dim(VALUE) < 4)
  CONSTRAINT on_surface CHECK (abs((VALUE <-> '()'::cube) / earth() - 1::float8) < 1e-6::float8);

-- These convert between a chord and its arc of a great circle.
CREATE FUNCTION sec_to_gc(float8) RETURNS float8 IMMUTABLE STRICT PARALLEL SAFE
  RETURN asin(least(greatest($1 / earth() / 2::float8, 0), 1)) * earth() * 2::float8;
CREATE FUNCTION gc_to_sec(float8) RETURNS float8 IMMUTABLE STRICT PARALLEL SAFE
  RETURN sin(least(greatest($1 / earth(), 0), pi()) / 2::float8) * earth() * 2::float8;

CREATE FUNCTION ll_to_earth(float8, float8) RETURNS earth IMMUTABLE STRICT PARALLEL SAFE
  RETURN cube(ARRAY[earth() * cos(radians($1)) * cos(radians($2)),
                    earth() * cos(radians($1)) * sin(radians($2)),
                    earth() * sin(radians($1))])::earth;
CREATE FUNCTION latitude(earth) RETURNS float8 IMMUTABLE STRICT PARALLEL SAFE
  RETURN degrees(asin(least(greatest(cube_ll_coord($1::cube, 3) / earth(), -1), 1)));
CREATE FUNCTION longitude(earth) RETURNS float8 IMMUTABLE STRICT PARALLEL SAFE
  RETURN degrees(atan2(cube_ll_coord($1::cube, 2), cube_ll_coord($1::cube, 1)));

CREATE FUNCTION earth_distance(earth, earth) RETURNS float8 IMMUTABLE STRICT PARALLEL SAFE
  RETURN sec_to_gc($1::cube <-> $2::cube);
CREATE FUNCTION earth_box(earth, float8) RETURNS cube IMMUTABLE STRICT PARALLEL SAFE
  RETURN cube_enlarge($1::cube, gc_to_sec($2), 3);
)sql";

}  // namespace sql

#endif  // SQL_EXTENSIONS_CUBE_EARTHDISTANCE_SCRIPT_H_
