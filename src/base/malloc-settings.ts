/**
 * For whatever starts a node, since glibc reads it before any code runs. By default each thread gets an arena of its own, whose free memory
 * no other thread can use. `level` fills its write buffer from any thread of the pool, so each of those arenas grows.
 */
export const mallocEnvironment = { MALLOC_ARENA_MAX: '1' } as const;
