/** What a user chooses for this browser. */
const defaults = {
  theme: 'system' as 'system' | 'dark' | 'light',
  sound: false,
  notifications: false,
  /** Empty until an administrator has first seen the node. */
  nextSteps: '' as '' | 'shown' | 'hidden',
  systemFolders: false,
  /** Empty for the browser's. */
  timeZone: '',
};

const KEY = 'banyan.preferences';

function stored(): Partial<typeof defaults> {
  try {
    return JSON.parse(localStorage.getItem(KEY) ?? '{}');
  } catch {
    return {};
  }
}

export const preferences = $state({ ...defaults, ...stored() });

$effect.root(() => {
  $effect(() => {
    document.documentElement.dataset.theme = preferences.theme;
    const text = JSON.stringify(preferences);
    try {
      localStorage.setItem(KEY, text);
    } catch {
      // Storage is disabled: the choices last as long as the tab.
    }
  });
});

export function toggleTheme(): void {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  preferences.theme = (preferences.theme === 'system' ? system : preferences.theme) === 'dark' ? 'light' : 'dark';
}
