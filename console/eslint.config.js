import js from '@eslint/js';
import svelte from 'eslint-plugin-svelte';
import globals from 'globals';
import ts from 'typescript-eslint';

export default ts.config(
  { ignores: ['build', 'dist', 'test-results'] },
  js.configs.recommended,
  ts.configs.strict,
  svelte.configs.recommended,
  { languageOptions: { globals: { ...globals.browser, ...globals.node } } },
  {
    files: ['**/*.svelte', '**/*.svelte.ts'],
    languageOptions: { parserOptions: { parser: ts.parser } },
    rules: {
      // Large collections are deliberately plain and replaced as a whole ($state.raw).
      'svelte/prefer-svelte-reactivity': 'off',
      // svelte-check knows the types and generics that this rule cannot see.
      'no-undef': 'off',
    },
  },
  {
    rules: {
      // Text from devices and other nodes must never become markup.
      'svelte/no-at-html-tags': 'error',
      'no-restricted-properties': ['error', { property: 'innerHTML' }, { property: 'outerHTML' }],
    },
  },
  {
    files: ['tests/*.ts'],
    ignores: ['tests/story.ts'],
    rules: {
      'no-restricted-imports': [
        'error',
        {
          name: '@playwright/test',
          importNames: ['test', 'default'],
          message: "Use the test of './story', which fails on script errors.",
        },
      ],
    },
  },
);
