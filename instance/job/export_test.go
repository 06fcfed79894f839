package job

// EncodeResult is encodeResult.
var EncodeResult = encodeResult
