package job

// EncodeResult is encodeResult.
var EncodeResult = encodeResult

// BytesMoved returns what the stall watch counts as read or written.
func BytesMoved() int64 { return readUsage().bytes }
