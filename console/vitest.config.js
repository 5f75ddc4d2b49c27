import { mergeConfig } from 'vitest/config';
import vite from './vite.config.ts';

// Not in vite.config.ts, because every change of that file makes dist stale.
export default mergeConfig(vite, { test: { include: ['unit/*.test.js'], allowOnly: false } });
