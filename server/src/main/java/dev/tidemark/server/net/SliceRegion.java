package dev.tidemark.server.net;

import dev.tidemark.server.fs.ChannelSlice;
import dev.tidemark.server.fs.DescriptorPool;
import dev.tidemark.server.fs.WindowsFiles;
import io.netty.channel.DefaultFileRegion;
import io.netty.channel.FileRegion;
import java.io.IOException;
import java.nio.channels.FileChannel;

/**
 * A file slice queued for sendfile. Netty's region closes the file when it is done; this one only
 * releases the slice. It extends that class because the native transport uses sendfile for no
 * other.
 */
final class SliceRegion extends DefaultFileRegion {
  private final ChannelSlice slice;

  /**
   * Sendfile needs the descriptor while the region is queued, so only a limited number of slices
   * use this class.
   */
  static FileRegion of(ChannelSlice slice) {
    DescriptorPool descriptors = slice.file().files().descriptors();
    if (!WindowsFiles.isOnWindows(slice.file().path()) && descriptors.tryStartTransfer()) {
      try {
        return new SliceRegion(slice, slice.file().pin());
      } catch (IOException e) {
        descriptors.endTransfer(); // the transfer retries, and closes the connection if it fails
      }
    }
    return new UnpinnedSliceRegion(slice);
  }

  private SliceRegion(ChannelSlice slice, FileChannel pinned) {
    super(pinned, slice.position(), slice.length());
    this.slice = slice;
  }

  @Override
  protected void deallocate() {
    slice.file().unpin();
    slice.file().files().descriptors().endTransfer();
    slice.release();
  }
}
