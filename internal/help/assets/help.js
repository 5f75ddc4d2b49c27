// The pages also work without this script. It adds the console's theme and the keys for searching.
'use strict';

try {
  document.documentElement.dataset.theme = JSON.parse(localStorage.getItem('banyan.preferences')).theme;
} catch {
  // The console has stored no choice, so the system's theme applies.
}

addEventListener('keydown', (event) => {
  const field = document.querySelector('input[type=search]');
  const isSlash = event.key === '/' && event.target !== field;
  const isCtrlK = event.key === 'k' && (event.ctrlKey || event.metaKey);
  if (!isSlash && !isCtrlK) return;

  event.preventDefault();
  field.focus();
  field.select();
});
