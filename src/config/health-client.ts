/** The client id of `pyralog health`, which a broker serves above `max.connections`. */
export const HEALTH_CLIENT_ID = 'pyralog-health';
