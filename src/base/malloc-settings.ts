/**
 * Environment variables for a node's process. glibc reads them at the start, so the node cannot set them itself. By default each thread
 * gets its own arena, whose free memory other threads cannot use. `level` writes from every thread of the pool, so all those arenas grow.
 */
export const mallocEnvironment = { MALLOC_ARENA_MAX: '1' } as const;
