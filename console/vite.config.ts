import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vite';

// `npm run dev` forwards the API to the node at BANYAN_URL.
const node = { target: process.env.BANYAN_URL ?? 'https://127.0.0.1:8443', secure: false };

export default defineConfig({
  base: './', // also works below a reverse proxy's path prefix
  plugins: [svelte()],
  build: {
    outDir: 'build',
    assetsDir: 'console/assets',
    assetsInlineLimit: 0, // the Content-Security-Policy allows no data: URLs
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
  },
  server: {
    proxy: { '/api': node, '/console': node, '/help': node, '/backup': node, '/prometheus': node, '/v1': node },
  },
});
