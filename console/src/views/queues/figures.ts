/** The variables that describe a queue, with their captions. */
export const FIGURES = [
  ['depth', 'Depth'],
  ['oldest_age', 'Oldest age'],
  ['reserved', 'Reserved'],
  ['dead', 'Dead letters'],
  ['bytes', 'Size'],
  ['acked_total', 'Acknowledged'],
] as const;
