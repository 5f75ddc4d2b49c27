points: {a: {register: 1}}
