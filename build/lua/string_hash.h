/*
 * Replaces the function with which Lua 5.1 finds or creates a string.
 *
 * Lua keeps each string once, in a hash table, but hashes only a sample of a long one. Documents that differ in an id
 * then share one chain, and reading them takes quadratic time.
 */
#ifdef lstring_c

#include <stdint.h>

/* lua.h includes this file before it defines these types. */
struct lua_Debug;
typedef LUA_NUMBER lua_Number;
typedef void (*lua_Hook)(lua_State *, struct lua_Debug *);

#include "lstring.h"

/* Lua's own function hashes all bytes of shorter strings. They keep it, and so their order in tables. */
#define BLOCK_BYTES 32

static TString *find_short_string(lua_State *state, const char *bytes, size_t length);
static TString *newlstr(lua_State *state, const char *bytes, size_t length, unsigned int hash);

static uint64_t mix(uint64_t word) {
  word *= UINT64_C(0x9e3779b97f4a7c15);
  return word ^ (word >> 29);
}

/* Four independent sums keep this fast, because a loop that appends to a string hashes all of it each time. */
static unsigned int hash_blocks(const char *bytes, size_t length) {
  uint64_t a = length, b = 1, c = 2, d = 3, words[4];
  size_t at, last = length - BLOCK_BYTES;
  for (at = 0; at < length; at += BLOCK_BYTES) {
    /* The last block may overlap the one before it. */
    memcpy(words, bytes + (at < last ? at : last), BLOCK_BYTES);
    a = mix(a + words[0]);
    b = mix(b + words[1]);
    c = mix(c + words[2]);
    d = mix(d + words[3]);
  }
  return (unsigned int)(mix(mix(mix(mix(a) + b) + c) + d) >> 32);
}

TString *luaS_newlstr(lua_State *state, const char *bytes, size_t length) {
  const stringtable *strings = &G(state)->strt;
  unsigned int hash;
  GCObject *entry;
  if (length < BLOCK_BYTES) return find_short_string(state, bytes, length);
  hash = hash_blocks(bytes, length);
  for (entry = strings->hash[lmod(hash, strings->size)]; entry; entry = entry->gch.next) {
    TString *known = rawgco2ts(entry);
    if (known->tsv.hash != hash || known->tsv.len != length || memcmp(getstr(known), bytes, length)) continue;
    /* The collector may be about to free it. */
    if (isdead(G(state), entry)) changewhite(entry);
    return known;
  }
  return newlstr(state, bytes, length, hash);
}

/* Renames the definition that follows in lstring.c. */
#define luaS_newlstr find_short_string

#endif
