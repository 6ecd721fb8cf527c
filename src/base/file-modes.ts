/**
 * The modes of new files and directories that hold users' data, before the umask. Other users of the machine get no
 * access. The group keeps its own, because Kubernetes shares a volume between user ids through it.
 */
export const FILE_MODE = 0o660;
export const DIRECTORY_MODE = 0o770;
