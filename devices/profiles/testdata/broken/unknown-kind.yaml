kind: buss
