export const isLoopback = (address: string): boolean =>
  /^(?:(?:::ffff:)?127\.[\d.]+|::1|localhost)$/.test(address);
